PRAGMA application_id = 1299149925;
PRAGMA user_version = 0;
BEGIN TRANSACTION;
CREATE TABLE backlogs (path TEXT, id INTEGER, key_backlog INTEGER, part INTEGER, due INTEGER, count INTEGER, size INTEGER,
    key BLOB, PRIMARY KEY (path, id)) WITHOUT ROWID;
INSERT INTO "backlogs" VALUES('/user/couriers',8173088749317232657,8173088749317232657,0,9223372036854775806,2,544,X'62757379');
INSERT INTO "backlogs" VALUES('/user/orders',2626784803005079486,2777002950160278281,1,1799513950378,2,537,X'6F757473696465');
INSERT INTO "backlogs" VALUES('/user/orders',2725920846778425074,8446875546383027719,2,1799513950411,1,271,X'6F7574636F6D6573');
INSERT INTO "backlogs" VALUES('/user/orders',3226829378278865546,8446875546383027719,2,1799513950404,1,283,X'6F7574636F6D6573');
INSERT INTO "backlogs" VALUES('/user/orders',5732007283759657774,8446875546383027719,2,1799513950384,1,268,X'6F7574636F6D6573');
INSERT INTO "backlogs" VALUES('/user/orders',6555173022222806026,5407435551016427587,0,9223372036854775806,1,272,X'726F6C6C6261636B');
INSERT INTO "backlogs" VALUES('/user/orders',7126668020930001886,8446875546383027719,2,1799513950418,1,288,X'6F7574636F6D6573');
INSERT INTO "backlogs" VALUES('/user/orders',7687701774867010046,5866537217360434771,0,1799513950309,1,273,X'696E626F78');
CREATE TABLE changes (number INTEGER PRIMARY KEY, made INTEGER NOT NULL, author TEXT NOT NULL, what TEXT NOT NULL,
    path TEXT NOT NULL, key BLOB NOT NULL);
INSERT INTO "changes" VALUES(1,1799513938064,'user root','state ignore frozen','/user/orders',X'');
INSERT INTO "changes" VALUES(2,1799513947843,'user root','state fork','',X'');
INSERT INTO "changes" VALUES(3,1799513947935,'user root','tasks retry engravers.engrave','/user/orders',X'666F726B6564');
INSERT INTO "changes" VALUES(4,1799513949355,'user root','ask orders.note','/user/orders',X'7265706169726564');
INSERT INTO "changes" VALUES(5,1799513950046,'user root','tasks pause engravers','',X'');
INSERT INTO "changes" VALUES(6,1799513950128,'user root','tasks cancel printers.print','/user/orders',X'7461736B73');
INSERT INTO "changes" VALUES(7,1799513950243,'user root','state retry orders.refuse','/user/orders',X'7061726B6564');
INSERT INTO "changes" VALUES(8,1799513950322,'user root','put','/user/orders',X'7265706169726564');
INSERT INTO "changes" VALUES(9,1799513950615,'user root','erase','/user/orders',X'657261736564');
INSERT INTO "changes" VALUES(10,1799513950991,'user root','state discard wallets.withdraw','/user/wallets',X'626F62');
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
INSERT INTO "claims" VALUES('/user/archives',0,1,6173891144418962801,0,345040255,'motet.ipc://shop@node-175446148233347#175446148233347');
INSERT INTO "claims" VALUES('/user/couriers',0,1,-1283460170801636001,0,345040255,'motet.ipc://shop@node-175446148233347#175446148233347');
INSERT INTO "claims" VALUES('/user/orders',0,3,-2931689763975129083,0,345040255,'motet.ipc://shop@node-175446148233347#175446148233347');
INSERT INTO "claims" VALUES('/user/orders',1,3,-1110385981582857389,1,345040255,'motet.ipc://shop@node-175446148233347#175446148233347');
INSERT INTO "claims" VALUES('/user/orders',2,3,4298566690198675475,0,345040255,'motet.ipc://shop@node-175446148233347#175446148233347');
INSERT INTO "claims" VALUES('/user/till',0,1,4476624846380796409,0,0,'motet.ipc://shop@node-175446148233347#175446148233347');
INSERT INTO "claims" VALUES('/user/users',0,2,-2925209515320818647,0,345040255,'motet.ipc://shop@node-175446148233347#175446148233347');
INSERT INTO "claims" VALUES('/user/users',1,2,4666905092532919767,0,345040255,'motet.ipc://shop@node-175446148233347#175446148233347');
CREATE TABLE commits (writer INTEGER PRIMARY KEY, number INTEGER NOT NULL, node TEXT, made INTEGER NOT NULL);
INSERT INTO "commits" VALUES(-8007002805031939555,50,'motet.ipc://shop@node-175446148233347#175446148233347',1799513949);
CREATE TABLE edits (number INTEGER PRIMARY KEY, path TEXT, part INTEGER, owner INTEGER, key BLOB, is_erased INTEGER);
INSERT INTO "edits" VALUES(1,'/user/orders',1,-1110385981582857389,X'7265706169726564',0);
INSERT INTO "edits" VALUES(2,'/user/orders',1,-1110385981582857389,X'657261736564',1);
CREATE TABLE formats (format INTEGER PRIMARY KEY, needs INTEGER NOT NULL, motet_version TEXT NOT NULL);
INSERT INTO "formats" VALUES(22,22,'0.2.0');
INSERT INTO "formats" VALUES(23,0,'0.2.0');
CREATE TABLE ignored_fields (path TEXT, name TEXT, PRIMARY KEY (path, name)) WITHOUT ROWID;
INSERT INTO "ignored_fields" VALUES('/user/orders','frozen');
CREATE TABLE inbox (
    id INTEGER PRIMARY KEY AUTOINCREMENT,
    entity TEXT,
    key TEXT,
    method TEXT,
    background INTEGER DEFAULT 0,
    traceparent TEXT,
    arguments TEXT DEFAULT '{}'
);
INSERT INTO "inbox" VALUES(3,'orders','inbox','note_later',0,'00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01','{"what": "inserted"}');
INSERT INTO "inbox" VALUES(4,'orders','inbox','note_later',1,'00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01','{"what": "background"}');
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
INSERT INTO "messages" VALUES(1,'/user/orders',X'666F726B6564',3,0,0,NULL,9223372036854775807,1799514057690,278,-2024016684870449008,1799513937691,0,0,0,0,0,'forked',NULL,NULL,NULL,'it was paused by `motet state fork`','orders.note',X'004BF92F3577B34DA6A3CE929D0E0E4736E617A934D57D390101',NULL,X'81A477686174AF666F726B65642072656D696E646572');
INSERT INTO "messages" VALUES(2,'/user/orders',X'666F726B6564',3,0,0,246381309571841630,9223372036854775807,0,270,-547689030532724301,1799513937695,2,0,0,1,0,'traced',NULL,NULL,NULL,'it was paused by `motet state fork`','printers.print.reply',X'004BF92F3577B34DA6A3CE929D0E0E4736CB2B082B5F7D390101',X'9B05D920643065366362613339643939363462326564343238636364343336653033663100000000000092AB6F72646572732E646F6E65AB81A477686174A47461736B92A0A0BA004BF92F3577B34DA6A3CE929D0E0E4736F4FADE6EC13D390201',X'81A576616C7565A6747261636564');
INSERT INTO "messages" VALUES(3,'/user/wallets',X'616461',1,0,0,1584490268162621134,0,NULL,265,3473311834706748639,1799513948741,0,0,0,0,0,NULL,NULL,'/user/orders',X'706F737473',NULL,'wallets.withdraw',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'9A04A003000000000092AB6F72646572732E646F6E65AC81A477686174A5666972737492AD6F72646572732E6661696C6564AC81A477686174A56669727374',X'81A6616D6F756E7446');
INSERT INTO "messages" VALUES(4,'/user/wallets',X'616461',1,0,0,1584490268162621134,0,NULL,265,3473311834706748639,1799513948741,0,0,0,0,0,NULL,NULL,'/user/orders',X'706F737473',NULL,'wallets.withdraw',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'9A04A003000000000092AB6F72646572732E646F6E65AD81A477686174A67365636F6E6492AD6F72646572732E6661696C6564AD81A477686174A67365636F6E64',X'81A6616D6F756E7446');
INSERT INTO "messages" VALUES(5,'/user/wallets',X'616461',1,0,0,1584490268162621134,0,NULL,265,3473311834706748639,1799513948741,0,0,0,0,0,NULL,NULL,'/user/orders',X'706F737473',NULL,'wallets.withdraw',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'9A04A003000000000092A0A092A0A0',X'81A6616D6F756E7405');
INSERT INTO "messages" VALUES(6,'/user/wallets',X'626F62',1,0,0,8385208016563568362,9223372036854775807,NULL,265,3473311834706748639,1799513948741,0,0,0,0,1,NULL,NULL,'/user/orders',X'706F737473',NULL,'wallets.withdraw',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'9A04A003000000000092AB6F72646572732E646F6E65B081A477686174A964697363617264656492AD6F72646572732E6661696C6564B081A477686174A9646973636172646564',X'81A6616D6F756E7401');
INSERT INTO "messages" VALUES(7,'/user/couriers',X'62757379',1,0,8173088749317232657,8580806313307227626,0,NULL,274,3473311834706748639,1799513948741,0,1,0,0,0,NULL,NULL,'/user/orders',X'706F737473',NULL,'couriers.deliver',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'9A04A003000000000092A0A092A0A0',X'81A477686174AB696E746572727570746564');
INSERT INTO "messages" VALUES(10,'/user/orders',X'72656D696E64657273',3,0,0,NULL,1799514068754,NULL,268,3679225885750581355,1799513948755,0,0,0,0,0,'after',NULL,NULL,NULL,NULL,'orders.note',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',NULL,X'81A477686174A56166746572');
INSERT INTO "messages" VALUES(11,'/user/orders',X'72656D696E64657273',3,0,0,NULL,1799514068754,NULL,268,3679225885750581355,1799513948755,0,0,0,0,0,'every','every 120000ms',NULL,NULL,NULL,'orders.ring',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'9800A000CF000001A2FB65971200000000',X'81A46E616D65A56576657279');
INSERT INTO "messages" VALUES(12,'/user/orders',X'72656D696E64657273',3,0,0,NULL,1799514000000,NULL,267,3679225885750581355,1799513948755,0,0,0,0,0,'cron','cron * * * * * Europe/Berlin',NULL,NULL,NULL,'orders.ring',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',NULL,X'81A46E616D65A463726F6E');
INSERT INTO "messages" VALUES(13,'/user/orders',X'72656D696E64657273',3,0,0,NULL,9223372036854775806,NULL,271,3679225885750581355,1799513948755,0,0,0,0,0,'on start','start',NULL,NULL,NULL,'orders.ring',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',NULL,X'81A46E616D65A86F6E207374617274');
INSERT INTO "messages" VALUES(14,'/user/orders',X'72656D696E64657273',3,0,0,NULL,7258118400000,NULL,266,3679225885750581355,1799513948755,0,0,0,0,0,'far',NULL,NULL,NULL,NULL,'orders.note',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',NULL,X'81A477686174A3666172');
INSERT INTO "messages" VALUES(15,'/user/orders',X'6F7574636F6D6573',3,2,5732007283759657774,5732007283759657774,0,NULL,268,3679225885750581355,1799513948755,4,0,0,0,0,NULL,NULL,NULL,NULL,'RuntimeError: not yet','orders.echo.reply',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'9A05A000000000000092AB6F72646572732E646F6E65AB81A477686174A4706F737492A0A0',X'81A576616C7565A46563686F');
INSERT INTO "messages" VALUES(16,'/user/orders',X'6F7574636F6D6573',3,2,3226829378278865546,3226829378278865546,0,NULL,283,3679225885750581355,1799513948755,4,0,0,0,0,NULL,NULL,NULL,NULL,'RuntimeError: not yet','motet.Failure',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'9A05A000000000000092AD6F72646572732E6661696C6564AB81A477686174A4706F737492A0A0',X'82A4636F6465D0D8A56572726F72AC4465636C696E65643A206E6F');
INSERT INTO "messages" VALUES(17,'/user/orders',X'6F7574636F6D6573',3,2,2725920846778425074,2725920846778425074,0,NULL,271,2894746717331920401,1799513948756,4,0,0,1,0,'printed',NULL,NULL,NULL,'RuntimeError: not yet','printers.print.reply',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'9A05D920326539396335353663663338333430653732393833396535383563313130353400000000000092AB6F72646572732E646F6E65AB81A477686174A47461736B92A0A0',X'81A576616C7565A77072696E746564');
INSERT INTO "messages" VALUES(18,'/user/orders',X'6F7574636F6D6573',3,2,7126668020930001886,7126668020930001886,0,NULL,288,-4326583347117233107,1799513948766,4,0,0,1,0,'refused',NULL,NULL,NULL,'RuntimeError: not yet','motet.Failure',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'9A05D920303036316636636535653766646265356165346534626531306336353163383900000000000092AD6F72646572732E6661696C6564AE81A477686174A77265667573656492A0A0',X'82A4636F6465D0D8A56572726F72B14465636C696E65643A2072656675736564');
INSERT INTO "messages" VALUES(19,'/user/orders',X'7061726B6564',3,0,0,NULL,9223372036854775807,NULL,278,-6009830737542890870,1799513948779,1,0,0,0,0,'parked reminder',NULL,NULL,NULL,'Declined: parked reminder','orders.refuse',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',NULL,X'81A477686174AF7061726B65642072656D696E646572');
INSERT INTO "messages" VALUES(20,'/user/orders',X'7061726B6564',3,0,0,NULL,1,NULL,279,-6009830737542890870,1799513948779,0,0,0,0,0,'retried reminder',NULL,NULL,NULL,NULL,'orders.refuse',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',NULL,X'81A477686174B0726574726965642072656D696E646572');
INSERT INTO "messages" VALUES(21,'/user/orders',X'7061726B6564',3,0,0,2691316990100843298,9223372036854775807,NULL,274,-6009830737542890870,1799513948779,1,0,0,0,0,NULL,NULL,'/user/orders',X'7061726B6564','Declined: parked post','orders.refuse',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'9A04A003000000000092A0A092A0A0',X'81A477686174AB7061726B656420706F7374');
INSERT INTO "messages" VALUES(23,'/user/orders',X'7061726B6564',3,0,0,NULL,9223372036854775807,NULL,268,3340774280547982410,1799513948790,1,0,0,0,0,NULL,NULL,NULL,NULL,'Declined: parked outcome','orders.echo.reply',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'9A05A000000000000092AD6F72646572732E726566757365B581A477686174AE7061726B6564206F7574636F6D6592A0A0',X'81A576616C7565A46563686F');
INSERT INTO "messages" VALUES(24,'/user/orders',X'6F757473696465',3,1,2626784803005079486,2626784803005079486,0,NULL,268,-1426845097958533732,1799513948804,4,0,0,0,0,NULL,NULL,NULL,NULL,'RuntimeError: not yet','orders.notelater',X'',X'9802A4706F73740000CF000002DE41353000CF26EC8D2DCE260D2B0000',X'81A477686174A56669727374');
INSERT INTO "messages" VALUES(25,'/user/orders',X'6F757473696465',3,1,2626784803005079486,2626784803005079486,0,NULL,269,-9105121303727275097,1799513948809,0,0,0,0,0,NULL,NULL,NULL,NULL,NULL,'orders.note',X'',NULL,X'81A477686174A67365636F6E64');
INSERT INTO "messages" VALUES(26,'/user/orders',X'7061726B6564',3,0,0,638671885569343422,9223372036854775807,NULL,274,7282974637887935376,1799513948815,1,0,0,0,0,NULL,NULL,NULL,NULL,'Declined: parked call','orders.refuse',X'',X'9802A67061726B65640000CF000002DE41353000CF7D749C83C4F794580000',X'81A477686174AB7061726B65642063616C6C');
INSERT INTO "messages" VALUES(27,'/user/wallets',X'657665',1,0,0,2189413410842508770,0,NULL,265,1742907771133367520,1799513948821,0,0,0,0,0,NULL,NULL,NULL,NULL,NULL,'wallets.withdraw',X'',X'9A04A000000000000092A0A092A0A0',X'81A6616D6F756E7401');
INSERT INTO "messages" VALUES(28,'/user/couriers',X'62757379',1,0,8173088749317232657,NULL,0,NULL,270,-5694072041630057411,1799513949278,0,0,0,0,0,NULL,NULL,NULL,NULL,NULL,'couriers.deliver',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331650A74656E616E743D61636D65',X'9802A7617761697465640000CF000002DE41353000CF0E84A1B2C275B56700CFEB4E9E137F8ABD1D',X'81A477686174A761776169746564');
INSERT INTO "messages" VALUES(29,'/user/orders',X'696E626F78',3,0,7687701774867010046,7687701774867010046,0,NULL,273,-4817798440349145556,1799513949463,3,0,0,0,0,NULL,NULL,NULL,NULL,'RuntimeError: not yet','orders.note_later+json',X'000AF7651916CD43DD8448EB211C80319CB7AD6B716920333101',X'9803A0000000000000',X'7B2277686174223A20226D6F766564227D');
INSERT INTO "messages" VALUES(30,'/user/orders',X'726F6C6C6261636B',3,0,6555173022222806026,6555173022222806026,0,NULL,272,-4817798440349145556,1799513949463,0,0,0,0,0,NULL,NULL,NULL,NULL,'it needs a host of another release: orders has no method "note_anew" that is open to SQL; its option open_to_sql has note_later','orders.note_anew+json',X'000AF7651916CD43DD8448EB211C80319CB7AD6B716920333101',X'9803A0000000000000',X'7B2277686174223A2022616E6577227D');
INSERT INTO "messages" VALUES(35,'/user/orders',X'7461736B73',3,1,0,NULL,0,NULL,305,2225407442981630717,1799513950128,0,0,0,1,0,'canceled',NULL,NULL,NULL,NULL,'motet.Failure',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'9A05D920613365313831653430353437353435626665643066626462303933386337663600000000000092AD6F72646572732E6661696C6564AF81A477686174A863616E63656C656492A0A0',X'82A4636F6465D0DCA56572726F72D921616E206F70657261746F72206861732063616E63656C656420746865207461736B');
CREATE TABLE nodes (node TEXT PRIMARY KEY, expires INTEGER NOT NULL) WITHOUT ROWID;
INSERT INTO "nodes" VALUES('motet.ipc://shop@node-175446148233347#175446148233347',1799513961815);
CREATE TABLE past_writers (writer INTEGER PRIMARY KEY, number INTEGER NOT NULL);
INSERT INTO "past_writers" VALUES(-7489015034757113727,49);
INSERT INTO "past_writers" VALUES(-2436649770793015501,49);
INSERT INTO "past_writers" VALUES(-2154539088930609239,49);
INSERT INTO "past_writers" VALUES(888664853096878591,6);
INSERT INTO "past_writers" VALUES(7105056391812632763,49);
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
INSERT INTO "receipts" VALUES('/user/orders',X'616E737765726564',X'7265706C79',4953113948793,-3841488635631108228,0,1,'orders.note.reply',X'81A576616C756501');
INSERT INTO "receipts" VALUES('/user/orders',X'616E737765726564',X'7265667573616C',4953113948802,1315415009170789464,0,1,'motet.Failure',X'83A4636F6465D0D8A56572726F72AF4465636C696E65643A206E65766572A673746F726564C3');
INSERT INTO "receipts" VALUES('/user/orders',X'6F757473696465',X'706F7374',9223372036854775807,2804771895816621355,0,0,NULL,NULL);
INSERT INTO "receipts" VALUES('/user/orders',X'7061726B6564',X'7061726B6564',9223372036854775807,9040022441798636632,0,0,'motet.Failure',X'83A4636F6465E8A56572726F72D94374686520706F7374206973207061726B656420756E74696C20606D6F746574207374617465207265747279603A204465636C696E65643A207061726B65642063616C6CA673746F726564C3');
INSERT INTO "receipts" VALUES('/user/orders',X'657261736564',X'657261736564',4953113948821,732816,0,1,'motet.Failure',X'83A4636F6465E8A56572726F72D983616E206F70657261746F722068617320657261736564207468652064617461206F6620746865206B65792C207769746820746869732063616C6C20616E6420616E7920726573756C74206F662069743B20612063616C6C2077697468207468652073616D65206964656D706F74656E6379206B657920686173206E6F20656666656374A673746F726564C3');
INSERT INTO "receipts" VALUES('/user/orders',X'636C69656E74',X'636C69656E74',4953113949202,1365690126397734780,-780787492076525413,1,'orders.note.reply',X'81A576616C756501');
INSERT INTO "receipts" VALUES('/user/couriers',X'62757379',X'61776169746564',9223372036854775807,1046138802595542375,0,1,NULL,NULL);
INSERT INTO "receipts" VALUES('/user/archives',X'6F6C64',X'74696479',4953113949682,499841,0,1,'archives.tidy.reply',X'81A576616C7565CD07D4');
CREATE TABLE releases (path TEXT, names INTEGER, number INTEGER NOT NULL, PRIMARY KEY (path, names)) WITHOUT ROWID;
INSERT INTO "releases" VALUES('/user/archives',88593088347063449,1);
INSERT INTO "releases" VALUES('/user/couriers',4079250292335116689,1);
INSERT INTO "releases" VALUES('/user/orders',7601185265386534429,2);
INSERT INTO "releases" VALUES('/user/orders',9120061145935915139,1);
INSERT INTO "releases" VALUES('/user/users',8752942726882660395,1);
CREATE TABLE row_clears (name TEXT, key TEXT, through INTEGER, spared TEXT, PRIMARY KEY (name, key));
INSERT INTO "row_clears" VALUES('rows_archives_log','old',2002,'{"rows_archives_log":[]}');
INSERT INTO "row_clears" VALUES('rows_archives_index','old',9223372036854775807,'{"rows_archives_index":["2003"]}');
CREATE TABLE row_counters (name TEXT, key TEXT, last INTEGER, trimmed INTEGER, incarnation INTEGER DEFAULT 0,
    writer INTEGER DEFAULT 0, number INTEGER DEFAULT 0, saved INTEGER, PRIMARY KEY (name, key)) WITHOUT ROWID;
INSERT INTO "row_counters" VALUES('rows_archives_log','old',2004,2002,4303457233597293956,-2154539088930609239,49,1799513949682);
INSERT INTO "row_counters" VALUES('rows_users_lines','ada',3,1,4565825446166049207,-2154539088930609239,22,1799513948841);
INSERT INTO "row_counters" VALUES('rows_users_lines','�626f6200',3,1,4432671319076573841,888664853096878591,3,1799513937697);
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
INSERT INTO "row_tables" VALUES('rows_archives_index','/user/archives','index','map');
INSERT INTO "row_tables" VALUES('rows_archives_log','/user/archives','log','list');
INSERT INTO "row_tables" VALUES('rows_users','/user/users','','state');
INSERT INTO "row_tables" VALUES('rows_users_cart','/user/users','cart','map');
INSERT INTO "row_tables" VALUES('rows_users_lines','/user/users','lines','list');
CREATE TABLE rows_archives_index (key TEXT NOT NULL, id TEXT NOT NULL, value TEXT, data BLOB, PRIMARY KEY (key, id));
INSERT INTO "rows_archives_index" VALUES('old','2001','2001',X'81A576616C7565CD07D1');
INSERT INTO "rows_archives_index" VALUES('old','2002','2002',X'81A576616C7565CD07D2');
INSERT INTO "rows_archives_index" VALUES('old','2003','0',X'81A576616C756500');
CREATE TABLE rows_archives_log (key TEXT NOT NULL, id INTEGER NOT NULL, value TEXT, data BLOB, PRIMARY KEY (key, id));
INSERT INTO "rows_archives_log" VALUES('old',2001,'2001',X'81A576616C7565CD07D1');
INSERT INTO "rows_archives_log" VALUES('old',2002,'2002',X'81A576616C7565CD07D2');
INSERT INTO "rows_archives_log" VALUES('old',2003,'2003',X'81A576616C7565CD07D3');
INSERT INTO "rows_archives_log" VALUES('old',2004,'0',X'81A576616C756500');
CREATE TABLE rows_users (key TEXT NOT NULL, value TEXT, PRIMARY KEY (key));
INSERT INTO "rows_users" VALUES('�626f6200','{"email":"bob@example.com","profile":{"plan":"paid","age":-36,"score":0.5,"photo":"AP8=","id":"00000000-0000-0000-0000-000000000007","credit":"1.10","born":"1815-12-10","seen":"2020-01-02T03:04:05.006000Z","pause":90000000000,"tags":{"größe":[1,2]},"fax":null},"wallet":"wallets/ada"}');
INSERT INTO "rows_users" VALUES('ada','{"email":"ada@example.com","profile":{"plan":"paid","age":-36,"score":0.5,"photo":"AP8=","id":"00000000-0000-0000-0000-000000000007","credit":"1.10","born":"1815-12-10","seen":"2020-01-02T03:04:05.006000Z","pause":90000000000,"tags":{"größe":[1,2]},"fax":null},"wallet":"wallets/ada"}');
CREATE TABLE rows_users_cart (key TEXT NOT NULL, id TEXT NOT NULL, value TEXT, data BLOB, PRIMARY KEY (key, id));
INSERT INTO "rows_users_cart" VALUES('�626f6200','tea','2',X'81A576616C756502');
INSERT INTO "rows_users_cart" VALUES('ada','tea','2',X'81A576616C756502');
CREATE TABLE rows_users_lines (key TEXT NOT NULL, id INTEGER NOT NULL, value TEXT, data BLOB, PRIMARY KEY (key, id));
INSERT INTO "rows_users_lines" VALUES('�626f6200',2,'"two"',X'81A576616C7565A374776F');
INSERT INTO "rows_users_lines" VALUES('�626f6200',3,'"three"',X'81A576616C7565A57468726565');
INSERT INTO "rows_users_lines" VALUES('ada',2,'"two"',X'81A576616C7565A374776F');
INSERT INTO "rows_users_lines" VALUES('ada',3,'"three"',X'81A576616C7565A57468726565');
CREATE TABLE schemas (number INTEGER PRIMARY KEY, class TEXT NOT NULL, fingerprint TEXT NOT NULL, is_hosted INTEGER NOT NULL,
    json TEXT NOT NULL, UNIQUE (class, fingerprint, is_hosted));
INSERT INTO "schemas" VALUES(1,'archives','0e2b996342ca92e9',1,'{"language":"python","name":"archives.index.row","records":{"Archive.index":[{"name":"value","type":"int"}]},"type":{"record":"Archive.index"}}');
INSERT INTO "schemas" VALUES(2,'archives','19b9f526b655b95c',1,'{"host":{"followed":[],"lists":["log"],"maps":["index"],"open":[],"retired":[],"stored":true,"version":0},"name":"archives.host.options","receive-only":true,"replaces":true,"type":"opaque"}');
INSERT INTO "schemas" VALUES(3,'archives','2313233de92c825f',1,'{"language":"python","name":"archives.fill.reply","records":{"Archive.fill.reply":[]},"type":{"record":"Archive.fill.reply"}}');
INSERT INTO "schemas" VALUES(4,'archives','72a2333bd7e243ae',1,'{"language":"python","name":"archives.check.reply","records":{"Archive.check.reply":[]},"type":{"record":"Archive.check.reply"}}');
INSERT INTO "schemas" VALUES(5,'archives','c531b9d9df9bb589',1,'{"language":"python","name":"archives.log.row","records":{"Archive.log":[{"name":"value","type":"int"}]},"type":{"record":"Archive.log"}}');
INSERT INTO "schemas" VALUES(6,'archives','c597a7f5c34abedf',1,'{"language":"python","method":"Archive.fill","name":"archives.fill","records":{"Archive.fill":[]},"reply":"archives.fill.reply","type":{"record":"Archive.fill"}}');
INSERT INTO "schemas" VALUES(7,'archives','e1b6e2d70a64f2ff',1,'{"language":"python","name":"archives.tidy.reply","records":{"Archive.tidy.reply":[{"name":"value","type":"int"}]},"type":{"record":"Archive.tidy.reply"}}');
INSERT INTO "schemas" VALUES(8,'archives','e816f9d68e882695',1,'{"language":"python","method":"Archive.check","name":"archives.check","records":{"Archive.check":[]},"reply":"archives.check.reply","type":{"record":"Archive.check"}}');
INSERT INTO "schemas" VALUES(9,'archives','ee68bf4377c20758',1,'{"language":"python","name":"archives","records":{"Archive":[]},"type":{"record":"Archive"}}');
INSERT INTO "schemas" VALUES(10,'archives','fa4fc3c4a9d735eb',1,'{"language":"python","method":"Archive.tidy","name":"archives.tidy","records":{"Archive.tidy":[]},"reply":"archives.tidy.reply","type":{"record":"Archive.tidy"}}');
INSERT INTO "schemas" VALUES(11,'couriers','615f921a55cc7255',0,'{"language":"python","method":"Courier.deliver","name":"couriers.deliver","records":{"Courier.deliver":[{"name":"what","type":"text"}]},"reply":"couriers.deliver.reply","type":{"record":"Courier.deliver"}}');
INSERT INTO "schemas" VALUES(12,'engravers','15d0b319b1104c22',1,'{"language":"python","name":"engravers.polish.reply","records":{"Engraver.polish.reply":[]},"type":{"record":"Engraver.polish.reply"}}');
INSERT INTO "schemas" VALUES(13,'engravers','18fc1f61a46869ff',1,'{"language":"python","method":"Engraver.engrave","name":"engravers.engrave","records":{"Engraver.engrave":[{"name":"what","type":"text"}]},"reply":"engravers.engrave.reply","type":{"record":"Engraver.engrave"}}');
INSERT INTO "schemas" VALUES(14,'engravers','707dc469770eff4d',1,'{"host":{"followed":[],"lists":[],"maps":[],"open":[],"retired":[],"stored":true,"version":0},"name":"engravers.host.options","receive-only":true,"replaces":true,"type":"opaque"}');
INSERT INTO "schemas" VALUES(15,'engravers','890dd3ff16ebdf4a',1,'{"language":"python","method":"Engraver.polish","name":"engravers.polish","records":{"Engraver.polish":[]},"reply":"engravers.polish.reply","type":{"record":"Engraver.polish"}}');
INSERT INTO "schemas" VALUES(16,'engravers','951249184af0b833',1,'{"language":"python","name":"engravers.engrave.reply","records":{"Engraver.engrave.reply":[{"name":"value","type":"text"}]},"type":{"record":"Engraver.engrave.reply"}}');
INSERT INTO "schemas" VALUES(17,'mailers','04446fba08e146ae',0,'{"language":"python","method":"Mailer.send","name":"mailers.send","records":{"Mailer.send":[{"name":"what","type":"text"}]},"reply":"mailers.send.reply","type":{"record":"Mailer.send"}}');
INSERT INTO "schemas" VALUES(18,'mailers','d670bcb535cccf2b',0,'{"language":"python","method":"Mailer.spell","name":"mailers.spell","records":{"Mailer.spell":[{"name":"what","type":"text"}]},"reply":"mailers.spell.reply","stream":true,"type":{"record":"Mailer.spell"}}');
INSERT INTO "schemas" VALUES(19,'orders','05f78df507ae7e53',1,'{"language":"python","name":"orders.ring.reply","records":{"Order.ring.reply":[]},"type":{"record":"Order.ring.reply"}}');
INSERT INTO "schemas" VALUES(20,'orders','062f341f8cec2179',1,'{"language":"python","name":"orders.noteanew.reply","records":{"Order.note_anew.reply":[]},"type":{"record":"Order.note_anew.reply"}}');
INSERT INTO "schemas" VALUES(21,'orders','08a5079e3b02b891',1,'{"language":"python","method":"Order.leave_reminders","name":"orders.leavereminders","records":{"Order.leave_reminders":[]},"reply":"orders.leavereminders.reply","type":{"record":"Order.leave_reminders"}}');
INSERT INTO "schemas" VALUES(22,'orders','10a8c54d2cb0a560',1,'{"host":{"followed":[],"lists":[],"maps":[],"open":["note"],"retired":[],"sql":["note_anew","note_later"],"stored":true,"version":0},"name":"orders.host.options","receive-only":true,"replaces":true,"type":"opaque"}');
INSERT INTO "schemas" VALUES(23,'orders','1314f10eefd07327',1,'{"language":"python","name":"orders.leavetasks.reply","records":{"Order.leave_tasks.reply":[]},"type":{"record":"Order.leave_tasks.reply"}}');
INSERT INTO "schemas" VALUES(24,'orders','248ee4ccad536fa1',1,'{"language":"python","name":"orders.done.reply","records":{"Order.done.reply":[]},"type":{"record":"Order.done.reply"}}');
INSERT INTO "schemas" VALUES(25,'orders','2c2a5ff75893cac8',1,'{"language":"python","method":"Order.leave_outcomes","name":"orders.leaveoutcomes","records":{"Order.leave_outcomes":[]},"reply":"orders.leaveoutcomes.reply","type":{"record":"Order.leave_outcomes"}}');
INSERT INTO "schemas" VALUES(26,'orders','2e5615689b60fc09',1,'{"language":"python","method":"Order.note_anew","name":"orders.noteanew","records":{"Order.note_anew":[{"name":"what","type":"text"}]},"reply":"orders.noteanew.reply","type":{"record":"Order.note_anew"}}');
INSERT INTO "schemas" VALUES(27,'orders','31b0de60c9e94db7',1,'{"language":"python","name":"orders.leaveerased.reply","records":{"Order.leave_erased.reply":[]},"type":{"record":"Order.leave_erased.reply"}}');
INSERT INTO "schemas" VALUES(28,'orders','3e36653787b4ccc0',1,'{"language":"python","name":"orders.leaveparked.reply","records":{"Order.leave_parked.reply":[]},"type":{"record":"Order.leave_parked.reply"}}');
INSERT INTO "schemas" VALUES(29,'orders','46caeec819dd64c4',1,'{"language":"python","method":"Order.done","name":"orders.done","records":{"Order.done":[{"name":"what","type":"text"},{"name":"outcome","type":"text"}]},"reply":"orders.done.reply","type":{"record":"Order.done"}}');
INSERT INTO "schemas" VALUES(30,'orders','4760f13ee0d9402c',1,'{"language":"python","method":"Order.echo","name":"orders.echo","records":{"Order.echo":[{"name":"what","type":"text"}]},"reply":"orders.echo.reply","type":{"record":"Order.echo"}}');
INSERT INTO "schemas" VALUES(31,'orders','4cd3bb9f9f7e0d92',1,'{"language":"python","method":"Order.failed","name":"orders.failed","records":{"Failure":[{"name":"code","type":"i32"},{"default":"","name":"error","type":"text"}],"Order.failed":[{"name":"what","type":"text"},{"name":"outcome","type":{"record":"Failure"}}]},"reply":"orders.failed.reply","type":{"record":"Order.failed"}}');
INSERT INTO "schemas" VALUES(32,'orders','551100a7103f7ee2',1,'{"language":"python","method":"Order.get_events","name":"orders.getevents","records":{"Order.get_events":[]},"reply":"orders.getevents.reply","type":{"record":"Order.get_events"}}');
INSERT INTO "schemas" VALUES(33,'orders','5ecd64b6610491f3',1,'{"language":"python","method":"Order.identify","name":"orders.identify","records":{"Order.identify":[]},"reply":"orders.identify.reply","type":{"record":"Order.identify"}}');
INSERT INTO "schemas" VALUES(34,'orders','617dad139700bdfe',1,'{"language":"python","name":"orders.note.reply","records":{"Order.note.reply":[{"name":"value","type":"int"}]},"type":{"record":"Order.note.reply"}}');
INSERT INTO "schemas" VALUES(35,'orders','679cdd45ab7c1f20',1,'{"language":"python","name":"orders.notelater.reply","records":{"Order.note_later.reply":[{"name":"value","type":"int"}]},"type":{"record":"Order.note_later.reply"}}');
INSERT INTO "schemas" VALUES(36,'orders','6ba4f41a0ca48e04',1,'{"language":"python","method":"Order.leave_tasks","name":"orders.leavetasks","records":{"Order.leave_tasks":[]},"reply":"orders.leavetasks.reply","type":{"record":"Order.leave_tasks"}}');
INSERT INTO "schemas" VALUES(37,'orders','7793d6864d0751ba',1,'{"language":"python","name":"orders.failed.reply","records":{"Order.failed.reply":[]},"type":{"record":"Order.failed.reply"}}');
INSERT INTO "schemas" VALUES(38,'orders','794a4295c7242022',1,'{"language":"python","name":"orders.spelled.reply","records":{"Order.spelled.reply":[]},"type":{"record":"Order.spelled.reply"}}');
INSERT INTO "schemas" VALUES(39,'orders','7aa47374f456300c',1,'{"language":"python","name":"orders.refuse.reply","records":{"Order.refuse.reply":[]},"type":{"record":"Order.refuse.reply"}}');
INSERT INTO "schemas" VALUES(40,'orders','80b4ca4cf752ee4c',1,'{"language":"python","name":"orders.leaveposts.reply","records":{"Order.leave_posts.reply":[]},"type":{"record":"Order.leave_posts.reply"}}');
INSERT INTO "schemas" VALUES(41,'orders','8e0d44e1ba5a8f22',1,'{"language":"python","name":"orders.leaveoutcomes.reply","records":{"Order.leave_outcomes.reply":[]},"type":{"record":"Order.leave_outcomes.reply"}}');
INSERT INTO "schemas" VALUES(42,'orders','928dc93a6fd8d5ce',1,'{"language":"python","method":"Order.leave_parked","name":"orders.leaveparked","records":{"Order.leave_parked":[]},"reply":"orders.leaveparked.reply","type":{"record":"Order.leave_parked"}}');
INSERT INTO "schemas" VALUES(43,'orders','96df17ac729de938',1,'{"language":"python","method":"Order.spelled","name":"orders.spelled","records":{"Order.spelled":[{"name":"outcome","type":{"list":"text"}}]},"reply":"orders.spelled.reply","type":{"record":"Order.spelled"}}');
INSERT INTO "schemas" VALUES(44,'orders','9f2e3ec0bc0df286',1,'{"language":"python","method":"Order.leave_posts","name":"orders.leaveposts","records":{"Order.leave_posts":[]},"reply":"orders.leaveposts.reply","type":{"record":"Order.leave_posts"}}');
INSERT INTO "schemas" VALUES(45,'orders','a4a0318361b42c3a',1,'{"language":"python","method":"Order.ring","name":"orders.ring","records":{"Order.ring":[{"name":"name","type":"text"}]},"reply":"orders.ring.reply","type":{"record":"Order.ring"}}');
INSERT INTO "schemas" VALUES(46,'orders','ab7e60b80d27d665',1,'{"language":"python","name":"orders","records":{"Order":[{"default":[],"name":"events","type":{"list":"text"}}]},"type":{"record":"Order"}}');
INSERT INTO "schemas" VALUES(47,'orders','af0f08a15561d913',1,'{"language":"python","method":"Order.note","name":"orders.note","records":{"Order.note":[{"name":"what","type":"text"}]},"reply":"orders.note.reply","type":{"record":"Order.note"}}');
INSERT INTO "schemas" VALUES(48,'orders','b467948c82e8b3c2',1,'{"language":"python","method":"Order.note_later","name":"orders.notelater","records":{"Order.note_later":[{"name":"what","type":"text"}]},"reply":"orders.notelater.reply","type":{"record":"Order.note_later"}}');
INSERT INTO "schemas" VALUES(49,'orders','b60d44fb983da7f1',1,'{"language":"python","method":"Order.refuse","name":"orders.refuse","records":{"Order.refuse":[{"name":"what","type":"text"}]},"reply":"orders.refuse.reply","type":{"record":"Order.refuse"}}');
INSERT INTO "schemas" VALUES(50,'orders','c44660545c4a2f40',1,'{"language":"python","name":"orders.leavereminders.reply","records":{"Order.leave_reminders.reply":[]},"type":{"record":"Order.leave_reminders.reply"}}');
INSERT INTO "schemas" VALUES(51,'orders','c648b06e211faa81',1,'{"language":"python","name":"orders.leavebeforefork.reply","records":{"Order.leave_before_fork.reply":[]},"type":{"record":"Order.leave_before_fork.reply"}}');
INSERT INTO "schemas" VALUES(52,'orders','c8852fc1edbec637',1,'{"language":"python","name":"orders.identify.reply","records":{"Order.identify.reply":[]},"type":{"record":"Order.identify.reply"}}');
INSERT INTO "schemas" VALUES(53,'orders','cfe5cb7017fcc617',1,'{"language":"python","method":"Order.leave_before_fork","name":"orders.leavebeforefork","records":{"Order.leave_before_fork":[]},"reply":"orders.leavebeforefork.reply","type":{"record":"Order.leave_before_fork"}}');
INSERT INTO "schemas" VALUES(54,'orders','db9ed9dd7187bd9d',1,'{"language":"python","method":"Order.leave_erased","name":"orders.leaveerased","records":{"Order.leave_erased":[]},"reply":"orders.leaveerased.reply","type":{"record":"Order.leave_erased"}}');
INSERT INTO "schemas" VALUES(55,'orders','e78486c9392eafa9',1,'{"language":"python","name":"orders.echo.reply","records":{"Order.echo.reply":[{"name":"value","type":"text"}]},"type":{"record":"Order.echo.reply"}}');
INSERT INTO "schemas" VALUES(56,'orders','e981ed5e2478393d',1,'{"language":"python","name":"orders.getevents.reply","records":{"Order.get_events.reply":[{"name":"value","type":{"list":"text"}}]},"type":{"record":"Order.get_events.reply"}}');
INSERT INTO "schemas" VALUES(57,'printers','2a1aed85aeaad25c',1,'{"language":"python","method":"Printer.print","name":"printers.print","records":{"Printer.print":[{"name":"what","type":"text"}]},"reply":"printers.print.reply","type":{"record":"Printer.print"}}');
INSERT INTO "schemas" VALUES(58,'printers','9a6afd20afe45a00',1,'{"host":{"followed":[],"lists":[],"maps":[],"open":[],"retired":[],"stored":true,"version":0},"name":"printers.host.options","receive-only":true,"replaces":true,"type":"opaque"}');
INSERT INTO "schemas" VALUES(59,'printers','c2985309de58a117',1,'{"language":"python","name":"printers.print.reply","records":{"Printer.print.reply":[{"name":"value","type":"text"}]},"type":{"record":"Printer.print.reply"}}');
INSERT INTO "schemas" VALUES(60,'till','11785c486d8c5b56',1,'{"host":{"followed":[],"lists":[],"maps":[],"open":[],"retired":[],"stored":true,"version":0},"name":"till.host.options","receive-only":true,"type":"opaque"}');
INSERT INTO "schemas" VALUES(61,'till','3862faabf5282547',1,'{"language":"python","method":"Till.leave_task","name":"till.leavetask","records":{"Till.leave_task":[]},"reply":"till.leavetask.reply","type":{"record":"Till.leave_task"}}');
INSERT INTO "schemas" VALUES(62,'till','3c1c9738ac0eaf9d',1,'{"language":"python","method":"Till.add","name":"till.add","records":{"Till.add":[{"name":"amount","type":"int"}]},"reply":"till.add.reply","type":{"record":"Till.add"}}');
INSERT INTO "schemas" VALUES(63,'till','8bde365f1afbc654',1,'{"language":"python","name":"till.leavetask.reply","records":{"Till.leave_task.reply":[]},"type":{"record":"Till.leave_task.reply"}}');
INSERT INTO "schemas" VALUES(64,'till','d60c87a1e90a1032',1,'{"language":"python","name":"till.add.reply","records":{"Till.add.reply":[{"name":"value","type":"int"}]},"type":{"record":"Till.add.reply"}}');
INSERT INTO "schemas" VALUES(65,'till','f1be7133f946c3b6',1,'{"language":"python","name":"till","records":{"Till":[{"default":0,"name":"total","type":"int"}]},"type":{"record":"Till"}}');
INSERT INTO "schemas" VALUES(66,'users','0d70c2a0113d9ca2',1,'{"language":"python","name":"users.cart.row","records":{"User.cart":[{"name":"value","type":"int"}]},"type":{"record":"User.cart"}}');
INSERT INTO "schemas" VALUES(67,'users','122765be0da8266d',1,'{"language":"python","name":"users.say.reply","records":{"User.say.reply":[{"name":"value","type":"int"}]},"type":{"record":"User.say.reply"}}');
INSERT INTO "schemas" VALUES(68,'users','243a1530dad3b4b0',1,'{"host":{"followed":["lines"],"indexes":"unique lower(email);profile.plan, profile.age","lists":["lines"],"maps":["cart"],"open":[],"retired":[],"stored":true,"version":2},"name":"users.host.options","receive-only":true,"replaces":true,"type":"opaque"}');
INSERT INTO "schemas" VALUES(69,'users','4cfdb942c8a3034c',1,'{"language":"python","method":"User.check","name":"users.check","records":{"User.check":[]},"reply":"users.check.reply","type":{"record":"User.check"}}');
INSERT INTO "schemas" VALUES(70,'users','7c28f6b76e130da6',1,'{"language":"python","name":"users","records":{"Profile":[{"name":"plan","type":{"enum":["free","paid"]}},{"name":"age","type":"int"},{"name":"score","type":"f64"},{"name":"photo","type":"bytes"},{"name":"id","type":"uuid"},{"name":"credit","type":"decimal"},{"name":"born","type":"date"},{"name":"seen","type":"time"},{"name":"pause","type":"duration"},{"name":"tags","type":{"map":["text",{"list":"int"}]}},{"name":"fax","type":{"optional":"text"}}],"User":[{"default":"","name":"email","type":"text"},{"name":"profile","type":{"optional":{"record":"Profile"}}},{"name":"wallet","type":{"optional":"ref"}}]},"type":{"record":"User"}}');
INSERT INTO "schemas" VALUES(71,'users','94a99fa3a31c9af0',1,'{"language":"python","name":"users.register.reply","records":{"User.register.reply":[]},"type":{"record":"User.register.reply"}}');
INSERT INTO "schemas" VALUES(72,'users','9ccb56f2dcb9fd4f',1,'{"language":"python","method":"User.say","name":"users.say","records":{"User.say":[{"name":"line","type":"text"}]},"reply":"users.say.reply","type":{"record":"User.say"}}');
INSERT INTO "schemas" VALUES(73,'users','a97e5aa7452031c6',1,'{"language":"python","name":"users.lines.row","records":{"User.lines":[{"name":"value","type":"text"}]},"type":{"record":"User.lines"}}');
INSERT INTO "schemas" VALUES(74,'users','b152c6bfee87f01b',1,'{"language":"python","name":"users.check.reply","records":{"User.check.reply":[]},"type":{"record":"User.check.reply"}}');
INSERT INTO "schemas" VALUES(75,'users','ce385302a0a12c38',1,'{"language":"python","method":"User.register","name":"users.register","records":{"User.register":[{"name":"email","type":"text"}]},"reply":"users.register.reply","type":{"record":"User.register"}}');
INSERT INTO "schemas" VALUES(76,'wallets','5c47e287299b00bb',0,'{"language":"python","method":"Wallet.withdraw","name":"wallets.withdraw","records":{"Wallet.withdraw":[{"name":"amount","type":"int"}]},"reply":"wallets.withdraw.reply","type":{"record":"Wallet.withdraw"}}');
INSERT INTO "schemas" VALUES(77,'wallets','b047d6bfc322c9b3',0,'{"language":"python","method":"Wallet.get_balance","name":"wallets.getbalance","records":{"Wallet.get_balance":[]},"reply":"wallets.getbalance.reply","type":{"record":"Wallet.get_balance"}}');
INSERT INTO "schemas" VALUES(78,'orders','1397e714b6714d1e',1,'{"host":{"followed":[],"lists":[],"maps":[],"open":["note"],"retired":[],"sql":["note_later"],"stored":true,"version":0},"name":"orders.host.options","receive-only":true,"replaces":true,"type":"opaque"}');
INSERT INTO "schemas" VALUES(79,'couriers','615f921a55cc7255',1,'{"language":"python","method":"Courier.deliver","name":"couriers.deliver","records":{"Courier.deliver":[{"name":"what","type":"text"}]},"reply":"couriers.deliver.reply","type":{"record":"Courier.deliver"}}');
INSERT INTO "schemas" VALUES(80,'couriers','bbc69ba9fc215278',1,'{"host":{"followed":[],"lists":[],"maps":[],"open":[],"retired":[],"stored":true,"version":0},"name":"couriers.host.options","receive-only":true,"replaces":true,"type":"opaque"}');
INSERT INTO "schemas" VALUES(81,'couriers','e8a3dfc6ac26e7b9',1,'{"language":"python","name":"couriers.deliver.reply","records":{"Courier.deliver.reply":[{"name":"value","type":{"list":"text"}}]},"type":{"record":"Courier.deliver.reply"}}');
INSERT INTO "schemas" VALUES(82,'couriers','f0298545a6f79855',1,'{"language":"python","name":"couriers","records":{"Courier":[{"default":[],"name":"delivered","type":{"list":"text"}}]},"type":{"record":"Courier"}}');
CREATE TABLE states (path TEXT, key BLOB, type TEXT, version INTEGER, saved INTEGER, data BLOB, PRIMARY KEY (path, key));
INSERT INTO "states" VALUES('/user/users',X'626F6200','users',2,1799513937697,X'83A5656D61696CAF626F62406578616D706C652E636F6DA770726F66696C658BA4706C616EA470616964A3616765D0DCA573636F7265CB3FE0000000000000A570686F746FC40200FFA26964D92430303030303030302D303030302D303030302D303030302D303030303030303030303037A6637265646974A4312E3130A4626F726EAA313831352D31322D3130A47365656ED7FF016E36005E0D5DA5A57061757365CF00000014F46B0400A47461677381A76772C3B6C39F65920102A3666178C0A677616C6C6574C70B0177616C6C6574732F616461');
INSERT INTO "states" VALUES('/user/orders',X'7365656E','orders',0,1799513949269,X'81A66576656E747393D92C7B22626F625C7530303030223A2022332E35333966313239313063353532626639626433366431666633227DD9277B22616461223A2022332E3731326162316237653231393861316432353938653761393136227DD9AC7B227461736B223A20226365306534623634323765373238366635396337613263383937366533316661222C202263616C6C223A20223766353636313862636664343430373563646633313331383864366234623961222C20227461736B206F6620612063616C6C223A20223462363936363438626230616334313736373462616432366438663335313964222C2022706F7374223A2022372D33303333616562363135646232346466227D');
INSERT INTO "states" VALUES('/user/orders',X'616E737765726564','orders',0,1799513948793,X'81A66576656E747391A46F6E6365');
INSERT INTO "states" VALUES('/user/orders',X'D0BAD0BBD18ED1872F6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B6B','orders',0,1799513948826,X'81A66576656E747391A86C6F6E67206B6579');
INSERT INTO "states" VALUES('/user/till',X'','till',0,1799513948833,X'81A5746F74616C03');
INSERT INTO "states" VALUES('/user/users',X'616461','users',2,1799513948841,X'83A5656D61696CAF616461406578616D706C652E636F6DA770726F66696C658BA4706C616EA470616964A3616765D0DCA573636F7265CB3FE0000000000000A570686F746FC40200FFA26964D92430303030303030302D303030302D303030302D303030302D303030303030303030303037A6637265646974A4312E3130A4626F726EAA313831352D31322D3130A47365656ED7FF016E36005E0D5DA5A57061757365CF00000014F46B0400A47461677381A76772C3B6C39F65920102A3666178C0A677616C6C6574C70B0177616C6C6574732F616461');
INSERT INTO "states" VALUES('/user/archives',X'6F6C64','archives',0,1799513948932,X'80');
INSERT INTO "states" VALUES('/user/orders',X'636C69656E74','orders',0,1799513949202,X'81A66576656E747391AD66726F6D206120636C69656E74');
INSERT INTO "states" VALUES('/user/orders',X'7265706169726564','orders',0,1799513950322,X'81A66576656E747391A57269676874');
CREATE TABLE store (id TEXT NOT NULL, system TEXT NOT NULL, last_message INTEGER NOT NULL, revision INTEGER NOT NULL);
INSERT INTO "store" VALUES('c41428c8efb1b5d3','shop',35,34);
CREATE TABLE task_groups (kind TEXT, barred TEXT, turn INTEGER, id INTEGER, PRIMARY KEY (kind, barred, turn),
    UNIQUE (id, barred)) WITHOUT ROWID;
INSERT INTO "task_groups" VALUES('engravers','#1106842631201827513 ',3,1182833328466832483);
INSERT INTO "task_groups" VALUES('mailers','',1,3979058407849868526);
INSERT INTO "task_groups" VALUES('mailers','',2,1982674093152980978);
INSERT INTO "task_groups" VALUES('mailers','',3,1757163530461834448);
INSERT INTO "task_groups" VALUES('mailers','',6,3860191928254992568);
INSERT INTO "task_groups" VALUES('printers','',18,793261527934805916);
CREATE TABLE task_hosts (kind TEXT, node TEXT, expires INTEGER, places INTEGER, cluster_limit INTEGER, spacing INTEGER,
    is_failing INTEGER, group_limit INTEGER, groups BLOB, PRIMARY KEY (kind, node));
INSERT INTO "task_hosts" VALUES('printers','motet.ipc://shop@node-175446148233347#175446148233347',1799513961519,2,10,1000,0,1,X'9CA78922283B020B46929AF7E5DCE833');
INSERT INTO "task_hosts" VALUES('engravers','motet.ipc://shop@node-175446148233347#175446148233347',1799513960556,0,0,0,0,0,X'');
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
INSERT INTO "task_kinds" VALUES('engravers',1,3,1799513948506000,1,0,0,0,0);
INSERT INTO "task_kinds" VALUES('mailers',0,6,0,5,2,0,0,1);
INSERT INTO "task_kinds" VALUES('printers',0,18,1799513949469000,1,2,1,1,1);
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
INSERT INTO "tasks" VALUES(278119450966036269,'parked',NULL,NULL,'mailers',1799513937690,1799513937691,NULL,3979058407849868526,'',NULL,0,0,0,0,'it was paused by `motet state fork`','/user/orders',X'666F726B6564',3,'forked',NULL,'mailers.send',X'004BF92F3577B34DA6A3CE929D0E0E4736AC88A156A2FD390101',X'96D9206462356436633165346439646234353431343230333166343563616562633337C2C3320092AB6F72646572732E646F6E65AB81A477686174A47461736B',X'9A05D920646235643663316534643964623435343134323033316634356361656263333700000000000092AD6F72646572732E6661696C6564AD81A477686174A6666F726B656492A0A0',X'',X'81A477686174A6666F726B6564');
INSERT INTO "tasks" VALUES(278119450966036271,'ready',NULL,NULL,'engravers',1799513937690,1799513948564,NULL,1182833328466832483,'#1106842631201827513 ',3,2,0,0,0,'it needs a host of another release: engravers has no method engravers.engrave; its methods are polish','/user/orders',X'666F726B6564',3,'engraved',NULL,'engravers.engrave',X'004BF92F3577B34DA6A3CE929D0E0E47369BEB21B5110D390101',X'96D9203361313434343765383964383763343039373530306534323435343939663265C2C3320092AB6F72646572732E646F6E65AB81A477686174A47461736B',X'9A05D920336131343434376538396438376334303937353030653432343534393966326500000000000092AD6F72646572732E6661696C6564AF81A477686174A8656E67726176656492A0A0',X'',X'81A477686174A8656E677261766564');
INSERT INTO "tasks" VALUES(1361277671729710298,'ready',NULL,NULL,'mailers',1799513948770,1799513948771,4953113948770,1982674093152980978,'',2,0,0,0,0,NULL,'/user/orders',X'7461736B73',3,'waiting','tenant','mailers.send',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'96D9203234663636636362323331353166363263663339653066633032343432663034C2C303CF000002DE4135300092AB6F72646572732E646F6E65AB81A477686174A47461736B',X'9A05D920323466363663636232333135316636326366333965306663303234343266303400000000000092AD6F72646572732E6661696C6564AE81A477686174A777616974696E6792A0A0',X'82A4636F6465F8A56572726F72D94C746865207461736B202277616974696E6722206F6620746865206B696E64206D61696C65727320686173206E6F7420656E6465642077697468696E2033313533363030303030303030206D73',X'81A477686174A777616974696E67');
INSERT INTO "tasks" VALUES(1361277671729710299,'ready',NULL,NULL,'mailers',1799513948770,1799513948771,NULL,1757163530461834448,'',3,0,0,0,0,NULL,'/user/orders',X'7461736B73',3,'declined',NULL,'mailers.send',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'96D9203830306334366566613266363763656664396264613163633961633434613239C2C3320092AB6F72646572732E646F6E65AB81A477686174A47461736B',X'9A05D920383030633436656661326636376365666439626461316363396163343461323900000000000092AD6F72646572732E6661696C6564AF81A477686174A86465636C696E656492A0A0',X'',X'81A477686174A86465636C696E6564');
INSERT INTO "tasks" VALUES(1361277671729710300,'delayed',NULL,NULL,'mailers',1799513948770,1799514068770,NULL,1757163530461834448,'',NULL,0,0,0,0,NULL,'/user/orders',X'7461736B73',3,'delayed',NULL,'mailers.send',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'96D9206562333831323662613832353139336131626239643334643737313263626231C2C3320092AB6F72646572732E646F6E65AB81A477686174A47461736B',X'9A05D920656233383132366261383235313933613162623964333464373731326362623100000000000092AD6F72646572732E6661696C6564AE81A477686174A764656C6179656492A0A0',X'',X'81A477686174A764656C61796564');
INSERT INTO "tasks" VALUES(1361277671729710301,'delayed',NULL,NULL,'mailers',1799513948770,1799514188770,1799514068770,1757163530461834448,'',NULL,0,0,0,0,NULL,'/user/orders',X'7461736B73',3,'late',NULL,'mailers.send',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'96D9203566663662656565386131303435323461376539643861386235656337333932C2C332CE0001D4C092AB6F72646572732E646F6E65AB81A477686174A47461736B',X'9A05D920356666366265656538613130343532346137653964386138623565633733393200000000000092AD6F72646572732E6661696C6564AB81A477686174A46C61746592A0A0',X'82A4636F6465F8A56572726F72D942746865207461736B20226C61746522206F6620746865206B696E64206D61696C65727320686173206E6F7420656E6465642077697468696E20313230303030206D73',X'81A477686174A46C617465');
INSERT INTO "tasks" VALUES(1361277671729710302,'ready',NULL,NULL,'mailers',1799513948770,1799513948771,NULL,1757163530461834448,'',4,0,0,0,0,NULL,'/user/orders',X'7461736B73',3,'silent',NULL,'mailers.send',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'96D9203939643831323666386132326433646538336432613134376632303831353963C2C3320092A0A0',NULL,X'',X'81A477686174A673696C656E74');
INSERT INTO "tasks" VALUES(1361277671729710303,'ready',NULL,NULL,'mailers',1799513948770,1799513948771,NULL,1757163530461834448,'',5,0,0,0,0,NULL,'/user/orders',X'7461736B73',3,'stream',NULL,'mailers.spell',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'96D9203363323436326663323334323136646364316261636333373562363637343064C3C3320092AE6F72646572732E7370656C6C6564A180',NULL,X'',X'81A477686174A3616263');
INSERT INTO "tasks" VALUES(1361277671729710304,'running','motet.ipc://shop@node-175446148233347#175446148233347',-8347252727139948669,'printers',1799513948770,1799513948771,NULL,793261527934805916,'',NULL,1,0,0,0,NULL,'/user/orders',X'7461736B73',3,'running','running','printers.print',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'96D9206365306534623634323765373238366635396337613263383937366533316661C2C3320092AB6F72646572732E646F6E65AB81A477686174A47461736B',X'9A05D920636530653462363432376537323836663539633761326338393736653331666100000000000092AD6F72646572732E6661696C6564AE81A477686174A772756E6E696E6792A0A0',X'',X'81A477686174A772756E6E696E67');
INSERT INTO "tasks" VALUES(1361277671729710305,'delayed',NULL,NULL,'printers',1799513948770,1799513950128,NULL,4803424236319857366,'',NULL,4,4,0,4,'RuntimeError: not yet','/user/orders',X'7461736B73',3,'failing','failing','printers.print',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'96D9203233346334373333313137626536373032623038353835643464393965326330C2C3320092AB6F72646572732E646F6E65AB81A477686174A47461736B',X'9A05D920323334633437333331313762653637303262303835383564346439396532633000000000000092AD6F72646572732E6661696C6564AE81A477686174A76661696C696E6792A0A0',X'',X'81A477686174A76661696C696E67');
INSERT INTO "tasks" VALUES(1361277671729710306,'delayed',NULL,NULL,'printers',1799513948770,1799514068786,NULL,1924563425022609569,'',NULL,1,0,0,0,NULL,'/user/orders',X'7461736B73',3,'put off','put off','printers.print',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'96D9203061323833626333643362346531626334633230646663616436346439636531C2C3320092AB6F72646572732E646F6E65AB81A477686174A47461736B',X'9A05D920306132383362633364336234653162633463323064666361643634643963653100000000000092AD6F72646572732E6661696C6564AE81A477686174A7707574206F666692A0A0',X'',X'81A477686174A7707574206F6666');
INSERT INTO "tasks" VALUES(1361277671729710307,'canceled','motet.ipc://shop@node-175446148233347#175446148233347',-8347252727139948669,'printers',1799513948770,1799513948771,NULL,3740482370790920774,'',NULL,1,0,0,0,NULL,NULL,NULL,3,NULL,NULL,'printers.print',NULL,NULL,NULL,NULL,NULL);
INSERT INTO "tasks" VALUES(1361277671729710308,'ready',NULL,NULL,'printers',1799513948770,1799513948771,NULL,793261527934805916,'',9,0,0,0,0,NULL,'/user/orders',X'7461736B73',3,'ready','running','printers.print',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'96D9203965303230666632326563353663333335336165333961353763613338306264C2C3320092AB6F72646572732E646F6E65AB81A477686174A47461736B',X'9A05D920396530323066663232656335366333333533616533396135376361333830626400000000000092AD6F72646572732E6661696C6564AC81A477686174A5726561647992A0A0',X'',X'81A477686174A57265616479');
INSERT INTO "tasks" VALUES(1361277671729710309,'parked',NULL,NULL,'printers',1799513948779,1799513948798,NULL,7468339066131489470,'',NULL,1,1,0,1,'Declined: parked task','/user/orders',X'7061726B6564',3,'parked',NULL,'printers.print',X'000AF7651916CD43DD8448EB211C80319CB7AD6B7169203331A573686F703D31',X'96D9203736333231633837616361336136346533663535313466316431353633333531C2C3320092AB6F72646572732E646F6E65AB81A477686174A47461736B',NULL,X'',X'81A477686174AB7061726B6564207461736B');
INSERT INTO "tasks" VALUES(1361277671729710311,'ready',NULL,NULL,'mailers',1799513948838,1799513948838,NULL,3860191928254992568,'',6,0,0,0,0,NULL,'/user/till',X'',1,'report',NULL,'mailers.send',X'',X'96D9206464373337613930383266323937646331363932613130356434343261336665C2C2320092A874696C6C2E616464A981A6616D6F756E740A',NULL,X'',X'81A477686174A67265706F7274');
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
CREATE INDEX rows_users_profile_plan_profile_age_motet_348db226 ON rows_users ((value->'profile'->>'plan'), (CAST(value->'profile'->>'age' AS bigint)));
DELETE FROM "sqlite_sequence";
INSERT INTO "sqlite_sequence" VALUES('inbox',4);
COMMIT;
