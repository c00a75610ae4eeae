PRAGMA application_id = 1299149925;
PRAGMA user_version = 0;
BEGIN TRANSACTION;
CREATE TABLE backlogs (path TEXT, id INTEGER, key_backlog INTEGER, part INTEGER, due INTEGER, count INTEGER, size INTEGER,
    key BLOB, PRIMARY KEY (path, id)) WITHOUT ROWID;
INSERT INTO "backlogs" VALUES('/user/orders',824289583885116962,8446875546383027719,2,1799421122847,1,283,X'6F7574636F6D6573');
INSERT INTO "backlogs" VALUES('/user/orders',1237929128251094470,8446875546383027719,2,1799421122891,1,288,X'6F7574636F6D6573');
INSERT INTO "backlogs" VALUES('/user/orders',4548812743387201354,2777002950160278281,1,1799421122938,2,537,X'6F757473696465');
INSERT INTO "backlogs" VALUES('/user/orders',5659004204547233206,8446875546383027719,2,1799421122864,1,271,X'6F7574636F6D6573');
INSERT INTO "backlogs" VALUES('/user/orders',6718800592122082226,8446875546383027719,2,1799421123606,1,268,X'6F7574636F6D6573');
INSERT INTO "backlogs" VALUES('/user/orders',7687701774867010046,5866537217360434771,0,1799421123091,1,273,X'696E626F78');
CREATE TABLE changes (number INTEGER PRIMARY KEY, made INTEGER NOT NULL, author TEXT NOT NULL, what TEXT NOT NULL,
    path TEXT NOT NULL, key BLOB NOT NULL);
CREATE TABLE claims (
    path TEXT,
    part INTEGER,
    count INTEGER NOT NULL,
    owner INTEGER NOT NULL DEFAULT 0,  -- 0: revoked, or never claimed
    is_suspended INTEGER NOT NULL DEFAULT 0,
    cluster INTEGER NOT NULL DEFAULT 0,
    node TEXT,
    PRIMARY KEY (path, part)
) WITHOUT ROWID;
INSERT INTO "claims" VALUES('/user/orders',0,3,-537877032669425861,0,21681493,'motet.ipc://shop@node-180897653519399#180897653519399');
INSERT INTO "claims" VALUES('/user/orders',1,3,-5001264404277995111,0,21681493,'motet.ipc://shop@node-180897653519399#180897653519399');
INSERT INTO "claims" VALUES('/user/orders',2,3,1144108131916584999,0,21681493,'motet.ipc://shop@node-180897653519399#180897653519399');
INSERT INTO "claims" VALUES('/user/till',0,1,-6581295441663169903,0,0,'motet.ipc://shop@node-180897653519399#180897653519399');
INSERT INTO "claims" VALUES('/user/users',0,2,-7632639556550442899,0,21681493,'motet.ipc://shop@node-180897653519399#180897653519399');
INSERT INTO "claims" VALUES('/user/users',1,2,7541781875921278577,0,21681493,'motet.ipc://shop@node-180897653519399#180897653519399');
CREATE TABLE commits (writer INTEGER PRIMARY KEY, number INTEGER NOT NULL, node TEXT, made INTEGER NOT NULL);
INSERT INTO "commits" VALUES(-5570553707932640665,32,'motet.ipc://shop@node-180897653519399#180897653519399',1799421122);
CREATE TABLE edits (number INTEGER PRIMARY KEY, path TEXT, part INTEGER, owner INTEGER, key BLOB, is_erased INTEGER);
CREATE TABLE formats (format INTEGER PRIMARY KEY, needs INTEGER NOT NULL, motet_version TEXT NOT NULL);
INSERT INTO "formats" VALUES(22,22,'0.1.0');
CREATE TABLE inbox (
    id INTEGER PRIMARY KEY AUTOINCREMENT,
    entity TEXT,
    key TEXT,
    method TEXT,
    background INTEGER DEFAULT 0,
    traceparent TEXT,
    arguments TEXT DEFAULT '{}'
);
INSERT INTO "inbox" VALUES(2,'orders','inbox','note_later',0,NULL,'{"what": "inserted"}');
INSERT INTO "inbox" VALUES(3,'orders','inbox','note_later',1,NULL,'{"what": "background"}');
CREATE TABLE messages (
    id INTEGER PRIMARY KEY,
    path TEXT NOT NULL,
    key BLOB NOT NULL,
    count INTEGER NOT NULL,
    part INTEGER NOT NULL,
    backlog INTEGER NOT NULL DEFAULT 0,  -- 0: it is in none
    line INTEGER,                        -- the backlog in which it waits if it fails, or an earlier post of its sender does
    due INTEGER NOT NULL,
    resumes INTEGER,                     -- its due time before a fork has parked it
    size INTEGER NOT NULL,
    nonce INTEGER,
    stored INTEGER,
    attempts INTEGER NOT NULL DEFAULT 0,
    starts INTEGER NOT NULL DEFAULT 0,
    is_alone INTEGER NOT NULL DEFAULT 0,
    is_of_task INTEGER NOT NULL DEFAULT 0,
    is_discarded INTEGER NOT NULL DEFAULT 0,
    name TEXT,
    schedule TEXT,
    sender_path TEXT,
    sender_key BLOB,
    error TEXT,
    type TEXT,
    trace BLOB,
    origin BLOB,
    data BLOB,
    CHECK (name IS NOT NULL OR NOT is_of_task),
    CHECK (due = 9223372036854775807 OR NOT is_discarded)
);
INSERT INTO "messages" VALUES(1,'/user/wallets',X'616461',1,0,0,1584490268162621134,0,NULL,265,-4569798345078112050,1799421122007,0,0,0,0,0,NULL,NULL,'/user/orders',X'706F737473',NULL,'wallets.withdraw',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'9A04A003000000000092AB6F72646572732E646F6E65AC81A477686174A5666972737492AD6F72646572732E6661696C6564AC81A477686174A56669727374',X'81A6616D6F756E7446');
INSERT INTO "messages" VALUES(2,'/user/wallets',X'616461',1,0,0,1584490268162621134,0,NULL,265,-4569798345078112050,1799421122007,0,0,0,0,0,NULL,NULL,'/user/orders',X'706F737473',NULL,'wallets.withdraw',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'9A04A003000000000092AB6F72646572732E646F6E65AD81A477686174A67365636F6E6492AD6F72646572732E6661696C6564AD81A477686174A67365636F6E64',X'81A6616D6F756E7446');
INSERT INTO "messages" VALUES(3,'/user/wallets',X'616461',1,0,0,1584490268162621134,0,NULL,265,-4569798345078112050,1799421122007,0,0,0,0,0,NULL,NULL,'/user/orders',X'706F737473',NULL,'wallets.withdraw',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'9A04A003000000000092A0A092A0A0',X'81A6616D6F756E7405');
INSERT INTO "messages" VALUES(6,'/user/orders',X'72656D696E64657273',3,0,0,NULL,1799421242053,NULL,268,295777634335088899,1799421122058,0,0,0,0,0,'after',NULL,NULL,NULL,NULL,'orders.note',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',NULL,X'81A477686174A56166746572');
INSERT INTO "messages" VALUES(7,'/user/orders',X'72656D696E64657273',3,0,0,NULL,1799421242053,NULL,268,295777634335088899,1799421122058,0,0,0,0,0,'every','every 120000ms',NULL,NULL,NULL,'orders.ring',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'9800A000CF000001A2F5DD2AC500000000',X'81A46E616D65A56576657279');
INSERT INTO "messages" VALUES(8,'/user/orders',X'72656D696E64657273',3,0,0,NULL,1799421180000,NULL,267,295777634335088899,1799421122058,0,0,0,0,0,'cron','cron * * * * * Europe/Berlin',NULL,NULL,NULL,'orders.ring',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',NULL,X'81A46E616D65A463726F6E');
INSERT INTO "messages" VALUES(9,'/user/orders',X'72656D696E64657273',3,0,0,NULL,9223372036854775806,NULL,271,295777634335088899,1799421122058,0,0,0,0,0,'on start','start',NULL,NULL,NULL,'orders.ring',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',NULL,X'81A46E616D65A86F6E207374617274');
INSERT INTO "messages" VALUES(10,'/user/orders',X'72656D696E64657273',3,0,0,NULL,7258118400000,NULL,266,295777634335088899,1799421122058,0,0,0,0,0,'far',NULL,NULL,NULL,NULL,'orders.note',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',NULL,X'81A477686174A3666172');
INSERT INTO "messages" VALUES(11,'/user/orders',X'6F7574636F6D6573',3,2,6718800592122082226,6718800592122082226,0,NULL,268,295777634335088899,1799421122058,4,0,0,0,0,NULL,NULL,NULL,NULL,'RuntimeError: not yet','orders.echo.reply',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'9A05A000000000000092AB6F72646572732E646F6E65AB81A477686174A4706F737492A0A0',X'81A576616C7565A46563686F');
INSERT INTO "messages" VALUES(12,'/user/orders',X'6F7574636F6D6573',3,2,824289583885116962,824289583885116962,0,NULL,283,295777634335088899,1799421122058,3,0,0,0,0,NULL,NULL,NULL,NULL,'RuntimeError: not yet','motet.Failure',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'9A05A000000000000092AD6F72646572732E6661696C6564AB81A477686174A4706F737492A0A0',X'82A4636F6465D0D8A56572726F72AC4465636C696E65643A206E6F');
INSERT INTO "messages" VALUES(13,'/user/orders',X'6F7574636F6D6573',3,2,5659004204547233206,5659004204547233206,0,NULL,271,5932766584047707639,1799421122075,3,0,0,1,0,'printed',NULL,NULL,NULL,'RuntimeError: not yet','printers.print.reply',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'9A05D920393263383761623264396336323432323564363839656261336331316339333600000000000092AB6F72646572732E646F6E65AB81A477686174A47461736B92A0A0',X'81A576616C7565A77072696E746564');
INSERT INTO "messages" VALUES(14,'/user/orders',X'6F7574636F6D6573',3,2,1237929128251094470,1237929128251094470,0,NULL,288,5932766584047707639,1799421122075,3,0,0,1,0,'refused',NULL,NULL,NULL,'RuntimeError: not yet','motet.Failure',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'9A05D920626265396333623433316233646132666264643263363837626630666563343400000000000092AD6F72646572732E6661696C6564AE81A477686174A77265667573656492A0A0',X'82A4636F6465D0D8A56572726F72B14465636C696E65643A2072656675736564');
INSERT INTO "messages" VALUES(15,'/user/orders',X'7061726B6564',3,0,0,2691316990100843298,9223372036854775807,NULL,274,6002808065064752495,1799421122146,1,0,0,0,0,NULL,NULL,'/user/orders',X'7061726B6564','Declined: parked post','orders.refuse',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'9A04A003000000000092A0A092A0A0',X'81A477686174AB7061726B656420706F7374');
INSERT INTO "messages" VALUES(16,'/user/orders',X'6F757473696465',3,1,4548812743387201354,4548812743387201354,0,NULL,268,-241790131007119165,1799421122198,3,0,0,0,0,NULL,NULL,NULL,NULL,'RuntimeError: not yet','orders.notelater',X'',X'9802A4706F73740000CF000002DE41353000CF1AB92F62CC160D2B0000',X'81A477686174A56669727374');
INSERT INTO "messages" VALUES(17,'/user/orders',X'6F757473696465',3,1,4548812743387201354,4548812743387201354,0,NULL,269,6342430766591364226,1799421122209,0,0,0,0,0,NULL,NULL,NULL,NULL,NULL,'orders.note',X'',NULL,X'81A477686174A67365636F6E64');
INSERT INTO "messages" VALUES(18,'/user/orders',X'696E626F78',3,0,7687701774867010046,7687701774867010046,0,NULL,273,-1769948278488099603,1799421122340,3,0,0,0,0,NULL,NULL,NULL,NULL,'RuntimeError: not yet','orders.note_later+json',X'',X'9803A0000000000000',X'7B2277686174223A20226D6F766564227D');
CREATE TABLE nodes (node TEXT PRIMARY KEY, expires INTEGER NOT NULL) WITHOUT ROWID;
INSERT INTO "nodes" VALUES('motet.ipc://shop@node-180897653519399#180897653519399',1799421134482);
CREATE TABLE past_writers (writer INTEGER PRIMARY KEY, number INTEGER NOT NULL);
CREATE TABLE receipts (
    path TEXT,
    key BLOB,
    once BLOB,
    expires INTEGER NOT NULL,  -- 9223372036854775807 while its post is stored
    digest INTEGER,
    client INTEGER,
    is_awaited INTEGER NOT NULL DEFAULT 0,
    type TEXT,  -- this and the data are NULL until the post has been handled
    data BLOB,
    PRIMARY KEY (path, key, once)
);
INSERT INTO "receipts" VALUES('/user/orders',X'616E737765726564',X'7265706C79',4953021122170,-7081779186391449732,0,1,'orders.note.reply',X'81A576616C756501');
INSERT INTO "receipts" VALUES('/user/orders',X'616E737765726564',X'7265667573616C',4953021122187,551793708557112408,0,1,'motet.Failure',X'83A4636F6465D0D8A56572726F72AF4465636C696E65643A206E65766572A673746F726564C3');
INSERT INTO "receipts" VALUES('/user/orders',X'6F757473696465',X'706F7374',9223372036854775807,1925622417054895403,0,0,NULL,NULL);
CREATE TABLE releases (path TEXT, names INTEGER, number INTEGER NOT NULL, PRIMARY KEY (path, names)) WITHOUT ROWID;
INSERT INTO "releases" VALUES('/user/orders',4148776125921657095,1);
INSERT INTO "releases" VALUES('/user/users',8752942726882660395,1);
CREATE TABLE row_clears (name TEXT, key TEXT, through INTEGER, spared TEXT, PRIMARY KEY (name, key));
CREATE TABLE row_counters (name TEXT, key TEXT, last INTEGER, trimmed INTEGER, incarnation INTEGER DEFAULT 0,
    writer INTEGER DEFAULT 0, number INTEGER DEFAULT 0, saved INTEGER, PRIMARY KEY (name, key)) WITHOUT ROWID;
INSERT INTO "row_counters" VALUES('rows_users_lines','ada',3,1,1295956560026314412,-5570553707932640665,22,1799421122278);
CREATE TABLE row_marks (path TEXT, part INTEGER, form BLOB, PRIMARY KEY (path, part)) WITHOUT ROWID;
INSERT INTO "row_marks" VALUES('/user/users',0,X'322038303563316530626639393262626363');
INSERT INTO "row_marks" VALUES('/user/users',1,X'322038303563316530626639393262626363');
CREATE TABLE row_tables (
    name TEXT PRIMARY KEY,
    path TEXT NOT NULL,
    collection TEXT NOT NULL,
    kind TEXT NOT NULL CHECK (kind IN ('state', 'list', 'map')),
    UNIQUE (path, collection)
) WITHOUT ROWID;
INSERT INTO "row_tables" VALUES('rows_users','/user/users','','state');
INSERT INTO "row_tables" VALUES('rows_users_cart','/user/users','cart','map');
INSERT INTO "row_tables" VALUES('rows_users_lines','/user/users','lines','list');
CREATE TABLE rows_users (key TEXT NOT NULL, value TEXT, PRIMARY KEY (key));
INSERT INTO "rows_users" VALUES('ada','{"email":"ada@example.com","profile":{"plan":"paid","age":-36,"score":0.5,"photo":"AP8=","id":"00000000-0000-0000-0000-000000000007","credit":"1.10","born":"1815-12-10","seen":"2020-01-02T03:04:05.006000Z","pause":90000000000,"tags":{"größe":[1,2]},"fax":null},"wallet":"wallets/ada"}');
CREATE TABLE rows_users_cart (key TEXT NOT NULL, id TEXT NOT NULL, value TEXT, data BLOB, PRIMARY KEY (key, id));
INSERT INTO "rows_users_cart" VALUES('ada','tea','2',X'81A576616C756502');
CREATE TABLE rows_users_lines (key TEXT NOT NULL, id INTEGER NOT NULL, value TEXT, data BLOB, PRIMARY KEY (key, id));
INSERT INTO "rows_users_lines" VALUES('ada',2,'"two"',X'81A576616C7565A374776F');
INSERT INTO "rows_users_lines" VALUES('ada',3,'"three"',X'81A576616C7565A57468726565');
CREATE TABLE schemas (number INTEGER PRIMARY KEY, class TEXT NOT NULL, fingerprint TEXT NOT NULL, is_hosted INTEGER NOT NULL,
    json TEXT NOT NULL, UNIQUE (class, fingerprint, is_hosted));
INSERT INTO "schemas" VALUES(1,'mailers','04446fba08e146ae',0,'{"language":"python","method":"Mailer.send","name":"mailers.send","records":{"Mailer.send":[{"name":"what","type":"text"}]},"reply":"mailers.send.reply","type":{"record":"Mailer.send"}}');
INSERT INTO "schemas" VALUES(2,'mailers','d670bcb535cccf2b',0,'{"language":"python","method":"Mailer.spell","name":"mailers.spell","records":{"Mailer.spell":[{"name":"what","type":"text"}]},"reply":"mailers.spell.reply","stream":true,"type":{"record":"Mailer.spell"}}');
INSERT INTO "schemas" VALUES(3,'orders','05f78df507ae7e53',1,'{"language":"python","name":"orders.ring.reply","records":{"Order.ring.reply":[]},"type":{"record":"Order.ring.reply"}}');
INSERT INTO "schemas" VALUES(4,'orders','08a5079e3b02b891',1,'{"language":"python","method":"Order.leave_reminders","name":"orders.leavereminders","records":{"Order.leave_reminders":[]},"reply":"orders.leavereminders.reply","type":{"record":"Order.leave_reminders"}}');
INSERT INTO "schemas" VALUES(5,'orders','1314f10eefd07327',1,'{"language":"python","name":"orders.leavetasks.reply","records":{"Order.leave_tasks.reply":[]},"type":{"record":"Order.leave_tasks.reply"}}');
INSERT INTO "schemas" VALUES(6,'orders','248ee4ccad536fa1',1,'{"language":"python","name":"orders.done.reply","records":{"Order.done.reply":[]},"type":{"record":"Order.done.reply"}}');
INSERT INTO "schemas" VALUES(7,'orders','2c2a5ff75893cac8',1,'{"language":"python","method":"Order.leave_outcomes","name":"orders.leaveoutcomes","records":{"Order.leave_outcomes":[]},"reply":"orders.leaveoutcomes.reply","type":{"record":"Order.leave_outcomes"}}');
INSERT INTO "schemas" VALUES(8,'orders','3e36653787b4ccc0',1,'{"language":"python","name":"orders.leaveparked.reply","records":{"Order.leave_parked.reply":[]},"type":{"record":"Order.leave_parked.reply"}}');
INSERT INTO "schemas" VALUES(9,'orders','46caeec819dd64c4',1,'{"language":"python","method":"Order.done","name":"orders.done","records":{"Order.done":[{"name":"what","type":"text"},{"name":"outcome","type":"text"}]},"reply":"orders.done.reply","type":{"record":"Order.done"}}');
INSERT INTO "schemas" VALUES(10,'orders','4760f13ee0d9402c',1,'{"language":"python","method":"Order.echo","name":"orders.echo","records":{"Order.echo":[{"name":"what","type":"text"}]},"reply":"orders.echo.reply","type":{"record":"Order.echo"}}');
INSERT INTO "schemas" VALUES(11,'orders','4cd3bb9f9f7e0d92',1,'{"language":"python","method":"Order.failed","name":"orders.failed","records":{"Failure":[{"name":"code","type":"i32"},{"default":"","name":"error","type":"text"}],"Order.failed":[{"name":"what","type":"text"},{"name":"outcome","type":{"record":"Failure"}}]},"reply":"orders.failed.reply","type":{"record":"Order.failed"}}');
INSERT INTO "schemas" VALUES(12,'orders','551100a7103f7ee2',1,'{"language":"python","method":"Order.get_events","name":"orders.getevents","records":{"Order.get_events":[]},"reply":"orders.getevents.reply","type":{"record":"Order.get_events"}}');
INSERT INTO "schemas" VALUES(13,'orders','617dad139700bdfe',1,'{"language":"python","name":"orders.note.reply","records":{"Order.note.reply":[{"name":"value","type":"int"}]},"type":{"record":"Order.note.reply"}}');
INSERT INTO "schemas" VALUES(14,'orders','679cdd45ab7c1f20',1,'{"language":"python","name":"orders.notelater.reply","records":{"Order.note_later.reply":[{"name":"value","type":"int"}]},"type":{"record":"Order.note_later.reply"}}');
INSERT INTO "schemas" VALUES(15,'orders','6ba4f41a0ca48e04',1,'{"language":"python","method":"Order.leave_tasks","name":"orders.leavetasks","records":{"Order.leave_tasks":[]},"reply":"orders.leavetasks.reply","type":{"record":"Order.leave_tasks"}}');
INSERT INTO "schemas" VALUES(16,'orders','7793d6864d0751ba',1,'{"language":"python","name":"orders.failed.reply","records":{"Order.failed.reply":[]},"type":{"record":"Order.failed.reply"}}');
INSERT INTO "schemas" VALUES(17,'orders','794a4295c7242022',1,'{"language":"python","name":"orders.spelled.reply","records":{"Order.spelled.reply":[]},"type":{"record":"Order.spelled.reply"}}');
INSERT INTO "schemas" VALUES(18,'orders','7aa47374f456300c',1,'{"language":"python","name":"orders.refuse.reply","records":{"Order.refuse.reply":[]},"type":{"record":"Order.refuse.reply"}}');
INSERT INTO "schemas" VALUES(19,'orders','80b4ca4cf752ee4c',1,'{"language":"python","name":"orders.leaveposts.reply","records":{"Order.leave_posts.reply":[]},"type":{"record":"Order.leave_posts.reply"}}');
INSERT INTO "schemas" VALUES(20,'orders','8e0d44e1ba5a8f22',1,'{"language":"python","name":"orders.leaveoutcomes.reply","records":{"Order.leave_outcomes.reply":[]},"type":{"record":"Order.leave_outcomes.reply"}}');
INSERT INTO "schemas" VALUES(21,'orders','928dc93a6fd8d5ce',1,'{"language":"python","method":"Order.leave_parked","name":"orders.leaveparked","records":{"Order.leave_parked":[]},"reply":"orders.leaveparked.reply","type":{"record":"Order.leave_parked"}}');
INSERT INTO "schemas" VALUES(22,'orders','96df17ac729de938',1,'{"language":"python","method":"Order.spelled","name":"orders.spelled","records":{"Order.spelled":[{"name":"outcome","type":{"list":"text"}}]},"reply":"orders.spelled.reply","type":{"record":"Order.spelled"}}');
INSERT INTO "schemas" VALUES(23,'orders','9f2e3ec0bc0df286',1,'{"language":"python","method":"Order.leave_posts","name":"orders.leaveposts","records":{"Order.leave_posts":[]},"reply":"orders.leaveposts.reply","type":{"record":"Order.leave_posts"}}');
INSERT INTO "schemas" VALUES(24,'orders','a4a0318361b42c3a',1,'{"language":"python","method":"Order.ring","name":"orders.ring","records":{"Order.ring":[{"name":"name","type":"text"}]},"reply":"orders.ring.reply","type":{"record":"Order.ring"}}');
INSERT INTO "schemas" VALUES(25,'orders','ab7e60b80d27d665',1,'{"language":"python","name":"orders","records":{"Order":[{"default":[],"name":"events","type":{"list":"text"}}]},"type":{"record":"Order"}}');
INSERT INTO "schemas" VALUES(26,'orders','af0f08a15561d913',1,'{"language":"python","method":"Order.note","name":"orders.note","records":{"Order.note":[{"name":"what","type":"text"}]},"reply":"orders.note.reply","type":{"record":"Order.note"}}');
INSERT INTO "schemas" VALUES(27,'orders','b467948c82e8b3c2',1,'{"language":"python","method":"Order.note_later","name":"orders.notelater","records":{"Order.note_later":[{"name":"what","type":"text"}]},"reply":"orders.notelater.reply","type":{"record":"Order.note_later"}}');
INSERT INTO "schemas" VALUES(28,'orders','b58357463d21d56f',1,'{"host":{"followed":[],"lists":[],"maps":[],"open":[],"retired":[],"sql":["note_later"],"stored":true,"version":0},"name":"orders.host.options","receive-only":true,"replaces":true,"type":"opaque"}');
INSERT INTO "schemas" VALUES(29,'orders','b60d44fb983da7f1',1,'{"language":"python","method":"Order.refuse","name":"orders.refuse","records":{"Order.refuse":[{"name":"what","type":"text"}]},"reply":"orders.refuse.reply","type":{"record":"Order.refuse"}}');
INSERT INTO "schemas" VALUES(30,'orders','c44660545c4a2f40',1,'{"language":"python","name":"orders.leavereminders.reply","records":{"Order.leave_reminders.reply":[]},"type":{"record":"Order.leave_reminders.reply"}}');
INSERT INTO "schemas" VALUES(31,'orders','e78486c9392eafa9',1,'{"language":"python","name":"orders.echo.reply","records":{"Order.echo.reply":[{"name":"value","type":"text"}]},"type":{"record":"Order.echo.reply"}}');
INSERT INTO "schemas" VALUES(32,'orders','e981ed5e2478393d',1,'{"language":"python","name":"orders.getevents.reply","records":{"Order.get_events.reply":[{"name":"value","type":{"list":"text"}}]},"type":{"record":"Order.get_events.reply"}}');
INSERT INTO "schemas" VALUES(33,'printers','2a1aed85aeaad25c',1,'{"language":"python","method":"Printer.print","name":"printers.print","records":{"Printer.print":[{"name":"what","type":"text"}]},"reply":"printers.print.reply","type":{"record":"Printer.print"}}');
INSERT INTO "schemas" VALUES(34,'printers','9a6afd20afe45a00',1,'{"host":{"followed":[],"lists":[],"maps":[],"open":[],"retired":[],"stored":true,"version":0},"name":"printers.host.options","receive-only":true,"replaces":true,"type":"opaque"}');
INSERT INTO "schemas" VALUES(35,'printers','c2985309de58a117',1,'{"language":"python","name":"printers.print.reply","records":{"Printer.print.reply":[{"name":"value","type":"text"}]},"type":{"record":"Printer.print.reply"}}');
INSERT INTO "schemas" VALUES(36,'till','11785c486d8c5b56',1,'{"host":{"followed":[],"lists":[],"maps":[],"open":[],"retired":[],"stored":true,"version":0},"name":"till.host.options","receive-only":true,"type":"opaque"}');
INSERT INTO "schemas" VALUES(37,'till','3c1c9738ac0eaf9d',1,'{"language":"python","method":"Till.add","name":"till.add","records":{"Till.add":[{"name":"amount","type":"int"}]},"reply":"till.add.reply","type":{"record":"Till.add"}}');
INSERT INTO "schemas" VALUES(38,'till','d60c87a1e90a1032',1,'{"language":"python","name":"till.add.reply","records":{"Till.add.reply":[{"name":"value","type":"int"}]},"type":{"record":"Till.add.reply"}}');
INSERT INTO "schemas" VALUES(39,'till','f1be7133f946c3b6',1,'{"language":"python","name":"till","records":{"Till":[{"default":0,"name":"total","type":"int"}]},"type":{"record":"Till"}}');
INSERT INTO "schemas" VALUES(40,'users','0d70c2a0113d9ca2',1,'{"language":"python","name":"users.cart.row","records":{"User.cart":[{"name":"value","type":"int"}]},"type":{"record":"User.cart"}}');
INSERT INTO "schemas" VALUES(41,'users','122765be0da8266d',1,'{"language":"python","name":"users.say.reply","records":{"User.say.reply":[{"name":"value","type":"int"}]},"type":{"record":"User.say.reply"}}');
INSERT INTO "schemas" VALUES(42,'users','243a1530dad3b4b0',1,'{"host":{"followed":["lines"],"indexes":"unique lower(email)","lists":["lines"],"maps":["cart"],"open":[],"retired":[],"stored":true,"version":2},"name":"users.host.options","receive-only":true,"replaces":true,"type":"opaque"}');
INSERT INTO "schemas" VALUES(43,'users','4cfdb942c8a3034c',1,'{"language":"python","method":"User.check","name":"users.check","records":{"User.check":[]},"reply":"users.check.reply","type":{"record":"User.check"}}');
INSERT INTO "schemas" VALUES(44,'users','7c28f6b76e130da6',1,'{"language":"python","name":"users","records":{"Profile":[{"name":"plan","type":{"enum":["free","paid"]}},{"name":"age","type":"int"},{"name":"score","type":"f64"},{"name":"photo","type":"bytes"},{"name":"id","type":"uuid"},{"name":"credit","type":"decimal"},{"name":"born","type":"date"},{"name":"seen","type":"time"},{"name":"pause","type":"duration"},{"name":"tags","type":{"map":["text",{"list":"int"}]}},{"name":"fax","type":{"optional":"text"}}],"User":[{"default":"","name":"email","type":"text"},{"name":"profile","type":{"optional":{"record":"Profile"}}},{"name":"wallet","type":{"optional":"ref"}}]},"type":{"record":"User"}}');
INSERT INTO "schemas" VALUES(45,'users','94a99fa3a31c9af0',1,'{"language":"python","name":"users.register.reply","records":{"User.register.reply":[]},"type":{"record":"User.register.reply"}}');
INSERT INTO "schemas" VALUES(46,'users','9ccb56f2dcb9fd4f',1,'{"language":"python","method":"User.say","name":"users.say","records":{"User.say":[{"name":"line","type":"text"}]},"reply":"users.say.reply","type":{"record":"User.say"}}');
INSERT INTO "schemas" VALUES(47,'users','a97e5aa7452031c6',1,'{"language":"python","name":"users.lines.row","records":{"User.lines":[{"name":"value","type":"text"}]},"type":{"record":"User.lines"}}');
INSERT INTO "schemas" VALUES(48,'users','b152c6bfee87f01b',1,'{"language":"python","name":"users.check.reply","records":{"User.check.reply":[]},"type":{"record":"User.check.reply"}}');
INSERT INTO "schemas" VALUES(49,'users','ce385302a0a12c38',1,'{"language":"python","method":"User.register","name":"users.register","records":{"User.register":[{"name":"email","type":"text"}]},"reply":"users.register.reply","type":{"record":"User.register"}}');
INSERT INTO "schemas" VALUES(50,'wallets','5c47e287299b00bb',0,'{"language":"python","method":"Wallet.withdraw","name":"wallets.withdraw","records":{"Wallet.withdraw":[{"name":"amount","type":"int"}]},"reply":"wallets.withdraw.reply","type":{"record":"Wallet.withdraw"}}');
INSERT INTO "schemas" VALUES(51,'wallets','b047d6bfc322c9b3',0,'{"language":"python","method":"Wallet.get_balance","name":"wallets.getbalance","records":{"Wallet.get_balance":[]},"reply":"wallets.getbalance.reply","type":{"record":"Wallet.get_balance"}}');
CREATE TABLE states (path TEXT, key BLOB, type TEXT, version INTEGER, saved INTEGER, data BLOB, PRIMARY KEY (path, key));
INSERT INTO "states" VALUES('/user/orders',X'616E737765726564','orders',0,1799421122170,X'81A66576656E747391A46F6E6365');
INSERT INTO "states" VALUES('/user/orders',X'D0BAD0BBD18ED1872F6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B','orders',0,1799421122234,X'81A66576656E747391A86C6F6E67206B6579');
INSERT INTO "states" VALUES('/user/till',X'','till',0,1799421122247,X'81A5746F74616C03');
INSERT INTO "states" VALUES('/user/users',X'616461','users',2,1799421122278,X'83A5656D61696CAF616461406578616D706C652E636F6DA770726F66696C658BA4706C616EA470616964A3616765D0DCA573636F7265CB3FE0000000000000A570686F746FC40200FFA26964D92430303030303030302D303030302D303030302D303030302D303030303030303030303037A6637265646974A4312E3130A4626F726EAA313831352D31322D3130A47365656ED7FF016E36005E0D5DA5A57061757365CF00000014F46B0400A47461677381A76772C3B6C39F65920102A3666178C0A677616C6C6574C70B0177616C6C6574732F616461');
INSERT INTO "states" VALUES('/user/orders',X'637572736F72','orders',0,1799421122294,X'81A66576656E747391BC332E3034623461366164623262313661656161633730396136373136');
CREATE TABLE store (id TEXT NOT NULL, system TEXT NOT NULL, last_message INTEGER NOT NULL, revision INTEGER NOT NULL);
INSERT INTO "store" VALUES('46b2fa0ac7d79314','shop',18,4);
CREATE TABLE task_groups (kind TEXT, barred TEXT, turn INTEGER, id INTEGER, PRIMARY KEY (kind, barred, turn),
    UNIQUE (id, barred)) WITHOUT ROWID;
CREATE TABLE task_hosts (kind TEXT, node TEXT, expires INTEGER, places INTEGER, cluster_limit INTEGER, spacing INTEGER,
    is_failing INTEGER, group_limit INTEGER, groups BLOB, PRIMARY KEY (kind, node));
INSERT INTO "task_hosts" VALUES('printers','motet.ipc://shop@node-180897653519399#180897653519399',1799421134498,1,0,0,0,0,X'4385081D07A0BA77');
CREATE TABLE task_kinds (
    kind TEXT PRIMARY KEY,
    is_paused INTEGER NOT NULL DEFAULT 0,
    turn INTEGER NOT NULL DEFAULT 0,        -- the last one that a task or a group has got
    last_start INTEGER NOT NULL DEFAULT 0,  -- in microseconds, for the rate
    waiting INTEGER NOT NULL DEFAULT 0,
    delayed INTEGER NOT NULL DEFAULT 0,
    running INTEGER NOT NULL DEFAULT 0,
    failing INTEGER NOT NULL DEFAULT 0,
    parked INTEGER NOT NULL DEFAULT 0
) WITHOUT ROWID;
INSERT INTO "task_kinds" VALUES('mailers',0,0,0,4,2,0,0,0);
INSERT INTO "task_kinds" VALUES('printers',0,8,1799421122448000,0,2,1,1,1);
CREATE TABLE tasks (
    serial INTEGER PRIMARY KEY,
    state TEXT NOT NULL,
    node TEXT,
    run INTEGER,  -- the nonce of the exchange that has given it to its node
    kind TEXT NOT NULL,
    started INTEGER NOT NULL,
    due INTEGER NOT NULL,
    deadline INTEGER,
    alarm INTEGER AS (  -- when an exchange must make it ready, or end it
        CASE WHEN state IN ('new', 'delayed') THEN min(due, ifnull(deadline, due)) WHEN state = 'ready' THEN deadline END),
    group_id INTEGER NOT NULL,        -- a hash of its kind and its group
    barred TEXT NOT NULL DEFAULT '',  -- the releases that have given it back, each followed by a space
    turn INTEGER,                     -- its place in its group, while it is ready
    runs INTEGER NOT NULL DEFAULT 0,
    attempts INTEGER NOT NULL DEFAULT 0,
    crashes INTEGER NOT NULL DEFAULT 0,
    failures INTEGER NOT NULL DEFAULT 0,
    error TEXT,
    path TEXT,
    key BLOB,
    count INTEGER,
    name TEXT,
    group_name TEXT,
    type TEXT,
    trace BLOB,
    terms BLOB,
    on_failure BLOB,
    late BLOB,
    data BLOB,
    CHECK (iif(node IS NULL, state IN ('new', 'delayed') OR state IN ('ready', 'parked'), state IN ('running', 'canceled')))
);
INSERT INTO "tasks" VALUES(148779165721428626,'new',NULL,NULL,'mailers',1799421122081,1799421122098,4953021122081,1982674093152980978,'',NULL,0,0,0,0,NULL,'/user/orders',X'7461736B73',3,'waiting','tenant','mailers.send',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'96D9203935333630303766386631396362353961346264396632643335316138376336C2C303CF000002DE4135300092AB6F72646572732E646F6E65AB81A477686174A47461736B',X'9A05D920393533363030376638663139636235396134626439663264333531613837633600000000000092AD6F72646572732E6661696C6564AE81A477686174A777616974696E6792A0A0',X'82A4636F6465F8A56572726F72D94C746865207461736B202277616974696E6722206F6620746865206B696E64206D61696C65727320686173206E6F7420656E6465642077697468696E2033313533363030303030303030206D73',X'81A477686174A777616974696E67');
INSERT INTO "tasks" VALUES(148779165721428627,'new',NULL,NULL,'mailers',1799421122081,1799421122098,NULL,1757163530461834448,'',NULL,0,0,0,0,NULL,'/user/orders',X'7461736B73',3,'declined',NULL,'mailers.send',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'96D9206337653036313931303366383738303866626237343362613236383366363936C2C3320092AB6F72646572732E646F6E65AB81A477686174A47461736B',X'9A05D920633765303631393130336638373830386662623734336261323638336636393600000000000092AD6F72646572732E6661696C6564AF81A477686174A86465636C696E656492A0A0',X'',X'81A477686174A86465636C696E6564');
INSERT INTO "tasks" VALUES(148779165721428628,'delayed',NULL,NULL,'mailers',1799421122081,1799421242081,NULL,1757163530461834448,'',NULL,0,0,0,0,NULL,'/user/orders',X'7461736B73',3,'delayed',NULL,'mailers.send',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'96D9203137376165653633616266386364393235366661623537323430303033346436C2C3320092AB6F72646572732E646F6E65AB81A477686174A47461736B',X'9A05D920313737616565363361626638636439323536666162353732343030303334643600000000000092AD6F72646572732E6661696C6564AE81A477686174A764656C6179656492A0A0',X'',X'81A477686174A764656C61796564');
INSERT INTO "tasks" VALUES(148779165721428629,'delayed',NULL,NULL,'mailers',1799421122081,1799421362081,1799421242081,1757163530461834448,'',NULL,0,0,0,0,NULL,'/user/orders',X'7461736B73',3,'late',NULL,'mailers.send',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'96D9206638626330356539323735366266313761366263646263343063623266316463C2C332CE0001D4C092AB6F72646572732E646F6E65AB81A477686174A47461736B',X'9A05D920663862633035653932373536626631376136626364626334306362326631646300000000000092AD6F72646572732E6661696C6564AB81A477686174A46C61746592A0A0',X'82A4636F6465F8A56572726F72D942746865207461736B20226C61746522206F6620746865206B696E64206D61696C65727320686173206E6F7420656E6465642077697468696E20313230303030206D73',X'81A477686174A46C617465');
INSERT INTO "tasks" VALUES(148779165721428630,'new',NULL,NULL,'mailers',1799421122081,1799421122098,NULL,1757163530461834448,'',NULL,0,0,0,0,NULL,'/user/orders',X'7461736B73',3,'silent',NULL,'mailers.send',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'96D9203861336439633666613138393231653962353037306237663639393834383039C2C3320092A0A0',NULL,X'',X'81A477686174A673696C656E74');
INSERT INTO "tasks" VALUES(148779165721428631,'new',NULL,NULL,'mailers',1799421122081,1799421122098,NULL,1757163530461834448,'',NULL,0,0,0,0,NULL,'/user/orders',X'7461736B73',3,'stream',NULL,'mailers.spell',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'96D9206163643862363065363437616161643131666639306630383038633331663164C3C3320092AE6F72646572732E7370656C6C6564A180',NULL,X'',X'81A477686174A3616263');
INSERT INTO "tasks" VALUES(148779165721428632,'running','motet.ipc://shop@node-180897653519399#180897653519399',1350322957154497365,'printers',1799421122081,1799421122098,NULL,8627383988593919299,'',NULL,1,0,0,0,NULL,'/user/orders',X'7461736B73',3,'running',NULL,'printers.print',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'96D9203365326665373035636337356131376331623536373363323030346331643565C2C3320092AB6F72646572732E646F6E65AB81A477686174A47461736B',X'9A05D920336532666537303563633735613137633162353637336332303034633164356500000000000092AD6F72646572732E6661696C6564AE81A477686174A772756E6E696E6792A0A0',X'',X'81A477686174A772756E6E696E67');
INSERT INTO "tasks" VALUES(148779165721428633,'delayed',NULL,NULL,'printers',1799421122081,1799421122984,NULL,8627383988593919299,'',NULL,3,3,0,3,'RuntimeError: not yet','/user/orders',X'7461736B73',3,'failing',NULL,'printers.print',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'96D9203034386637343637326437383836306637336133616338623231303032303936C2C3320092AB6F72646572732E646F6E65AB81A477686174A47461736B',X'9A05D920303438663734363732643738383630663733613361633862323130303230393600000000000092AD6F72646572732E6661696C6564AE81A477686174A76661696C696E6792A0A0',X'',X'81A477686174A76661696C696E67');
INSERT INTO "tasks" VALUES(148779165721428634,'delayed',NULL,NULL,'printers',1799421122081,1799421242131,NULL,8627383988593919299,'',NULL,1,0,0,0,NULL,'/user/orders',X'7461736B73',3,'put off',NULL,'printers.print',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'96D9203932303932383763363764326164346330363133383036343333393530633634C2C3320092AB6F72646572732E646F6E65AB81A477686174A47461736B',X'9A05D920393230393238376336376432616434633036313338303634333339353063363400000000000092AD6F72646572732E6661696C6564AE81A477686174A7707574206F666692A0A0',X'',X'81A477686174A7707574206F6666');
INSERT INTO "tasks" VALUES(148779165721428635,'parked',NULL,NULL,'printers',1799421122132,1799421122183,NULL,7468339066131489470,'',NULL,1,1,0,1,'Declined: parked task','/user/orders',X'7061726B6564',3,'parked',NULL,'printers.print',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'96D9203965306366326563663866666134383166663966313839323934383337393930C2C3320092AB6F72646572732E646F6E65AB81A477686174A47461736B',NULL,X'',X'81A477686174AB7061726B6564207461736B');
CREATE INDEX latest_changes ON changes (made);
CREATE INDEX changes_of_keys ON changes (path, key, made);
CREATE TRIGGER seals AFTER UPDATE OF writer ON commits BEGIN REPLACE INTO past_writers VALUES (old.writer, old.number); END;
CREATE TRIGGER forgets AFTER DELETE ON commits BEGIN REPLACE INTO past_writers VALUES (old.writer, old.number); END;
CREATE INDEX due ON messages (path, part, backlog, due);
CREATE INDEX parked ON messages (path, part, backlog, due) WHERE due = 9223372036854775807;
CREATE INDEX failing ON messages (path, part, backlog, due) WHERE error IS NOT NULL AND due <> 9223372036854775807;
CREATE UNIQUE INDEX named ON messages (path, key, name, is_of_task) WHERE name IS NOT NULL;
CREATE INDEX due_backlogs ON backlogs (path, part, due);
CREATE INDEX large_backlogs ON backlogs (path, part, size);
CREATE INDEX key_backlogs ON backlogs (path, part) WHERE id = key_backlog;
CREATE INDEX lines ON backlogs (path, key_backlog) WHERE id <> key_backlog;
CREATE TRIGGER taken_out AFTER UPDATE OF backlog ON messages WHEN old.backlog NOT IN (0, new.backlog) BEGIN
    UPDATE backlogs SET count = count - 1, size = size - old.size WHERE path = old.path AND id = old.backlog;
END;
CREATE TRIGGER put_in AFTER UPDATE OF backlog ON messages WHEN new.backlog NOT IN (0, old.backlog) BEGIN
    INSERT INTO backlogs (path, id, key_backlog, part, due, count, size, key)
        VALUES (new.path, new.backlog, new.backlog, new.part, 1, 1, new.size, new.key)
        ON CONFLICT DO UPDATE SET count = count + 1, size = size + new.size;
END;
CREATE TRIGGER emptied AFTER UPDATE ON backlogs
WHEN new.count = 0 AND (new.due <> 9223372036854775806 OR new.id <> new.key_backlog) BEGIN
    DELETE FROM backlogs WHERE path = new.path AND id = new.id;
END;
CREATE INDEX inbox_queues ON inbox (entity, background);
CREATE TRIGGER inbox_inserts AFTER INSERT ON inbox BEGIN
    UPDATE inbox SET method = new.method WHERE id = new.id;  -- which runs the checks
END;
CREATE TRIGGER inbox_checks AFTER UPDATE ON inbox BEGIN
    SELECT CASE
        WHEN typeof(new.entity) <> 'text' OR length(CAST(new.entity AS BLOB)) NOT BETWEEN 1 AND 255
            THEN RAISE(ABORT, 'inbox: entity is a text of 1 to 255 bytes')
        WHEN typeof(new.key) <> 'text' OR length(CAST(new.key AS BLOB)) NOT BETWEEN 1 AND 512
            THEN RAISE(ABORT, 'inbox: key is a text of 1 to 512 bytes')
        WHEN typeof(new.method) <> 'text' OR length(CAST(new.method AS BLOB)) NOT BETWEEN 1 AND 255
            THEN RAISE(ABORT, 'inbox: method is a text of 1 to 255 bytes')
        WHEN new.background IS NOT 0 AND new.background IS NOT 1
            THEN RAISE(ABORT, 'inbox: background is true or false')
        WHEN iif(json_valid(CAST(new.arguments AS TEXT)), json_type(CAST(new.arguments AS TEXT)), '') <> 'object'
                OR length(CAST(new.arguments AS BLOB)) > 262144
            THEN RAISE(ABORT, 'inbox: arguments is a JSON object of at most 256 KiB')
    END;
END;
CREATE INDEX expiring ON receipts (expires);
CREATE INDEX task_alarms ON tasks (kind, alarm) WHERE alarm IS NOT NULL;
CREATE INDEX ready_tasks ON tasks (group_id, barred, turn) WHERE state = 'ready';
CREATE INDEX taken_tasks ON tasks (node, state) WHERE node IS NOT NULL;
CREATE INDEX failing_tasks ON tasks (kind, started) WHERE failures > 0 AND state <> 'parked';
CREATE INDEX parked_tasks ON tasks (kind) WHERE state = 'parked';
CREATE UNIQUE INDEX named_tasks ON tasks (path, key, name);
CREATE TRIGGER task_added AFTER INSERT ON tasks BEGIN
    INSERT OR IGNORE INTO task_kinds (kind) VALUES (new.kind);
    UPDATE task_kinds SET waiting = waiting + (new.state IN ('new', 'ready')),
        delayed = delayed + (new.state = 'delayed'),
        running = running + (new.state = 'running'),
        parked = parked + (new.state = 'parked'),
        failing = failing + (new.failures > 0 AND new.state <> 'parked')
    WHERE kind = new.kind;
END;
CREATE TRIGGER task_changed AFTER UPDATE OF state, failures ON tasks BEGIN
    UPDATE task_kinds SET waiting = waiting + (new.state IN ('new', 'ready')) - (old.state IN ('new', 'ready')),
        delayed = delayed + (new.state = 'delayed') - (old.state = 'delayed'),
        running = running + (new.state = 'running') - (old.state = 'running'),
        parked = parked + (new.state = 'parked') - (old.state = 'parked'),
        failing = failing + (new.failures > 0 AND new.state <> 'parked') - (old.failures > 0 AND old.state <> 'parked')
    WHERE kind = new.kind;
END;
CREATE TRIGGER task_deleted AFTER DELETE ON tasks BEGIN
    UPDATE task_kinds SET waiting = waiting - (old.state IN ('new', 'ready')),
        delayed = delayed - (old.state = 'delayed'),
        running = running - (old.state = 'running'),
        parked = parked - (old.state = 'parked'),
        failing = failing - (old.failures > 0 AND old.state <> 'parked')
    WHERE kind = old.kind;
END;
CREATE UNIQUE INDEX rows_users_email_motet_997109cb ON rows_users ((lower(value->>'email')));
DELETE FROM "sqlite_sequence";
INSERT INTO "sqlite_sequence" VALUES('inbox',3);
COMMIT;
