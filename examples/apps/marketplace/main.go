// A marketplace. Each process is a web server, and hosts a share of the users, sellers and orders.
//
//	MOTET_CLUSTER__URL=sqlite:market.db go run . :8080
package main

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	_ "github.com/lib/pq"
	_ "github.com/mattn/go-sqlite3"
	"motet.dev/motet"
)

var (
	Users       = motet.NewEntity[*User]("users", motet.ClassOptions{Indexes: []string{"unique lower(email)"}})
	Sellers     = motet.NewEntity[*Seller]("sellers")
	Orders      = motet.NewEntity[*Order]("orders", motet.ClassOptions{Indexes: []string{"buyer", "seller, product"}, Followed: []string{"events"}})
	Payments    = motet.NewTasks[*Payment]("payments")
	ErrSoldOut  = motet.NewRefusal("SoldOut")
	ErrDeclined = motet.NewRefusal("Declined")
	ErrInvalid  = motet.NewRefusal("Invalid")
)

// A User cannot know the addresses of the others, so an index keeps them unique.
type User struct{ Email string }
type Address struct{ Email string }

func (u *User) Register(_ *motet.EntityContext, a Address) error {
	u.Email = a.Email
	return nil
}

type Seller struct{ Products motet.RowMap[Product] }
type Product struct {
	Name         string
	Cents, Stock int64
}
type Item struct {
	Product string
	Count   int64
}

func (s *Seller) Offer(ctx *motet.EntityContext, p Product) error {
	return s.Products.Put(ctx, p.Name, p)
}

// Take removes an item from the stock and returns its price. A negative count puts it back.
func (s *Seller) Take(ctx *motet.EntityContext, item Item) (int64, error) {
	product, found, err := s.Products.Get(ctx, item.Product)
	if err != nil {
		return 0, err
	}
	if !found || product.Stock < item.Count {
		return 0, fmt.Errorf("%w: only %d left", ErrSoldOut, product.Stock)
	}
	product.Stock -= item.Count
	return product.Cents * item.Count, s.Products.Put(ctx, item.Product, product)
}

// An Order is first placed, then reserved, and in the end paid or canceled.
type Order struct {
	Purchase
	Status string
	Cents  int64
	Events motet.RowList[string]
}
type Purchase struct {
	Buyer, Seller, Card string
	Item
}

func (o *Order) become(ctx *motet.EntityContext, status string, detail any) error {
	o.Status = status
	_, err := o.Events.Append(ctx, fmt.Sprint(status, ": ", detail))
	return err
}

func (o *Order) take(ctx *motet.EntityContext, count int64, options ...motet.PostOptions) error {
	return ctx.Post(motet.CallWith(Sellers.Get(ctx.System(), o.Seller), (*Seller).Take, Item{o.Product, count}), options...)
}

func (o *Order) Place(ctx *motet.EntityContext, p Purchase) error {
	if o.Status != "" || p.Count < 1 {
		return fmt.Errorf("%w: the order exists, or is empty", ErrInvalid)
	}
	o.Purchase = p
	self := Orders.Self(ctx)
	reserved, canceled := motet.DoWith(self, (*Order).Reserved, Price{}), motet.DoWith(self, (*Order).Canceled, Reason{})
	if err := o.take(ctx, o.Count, motet.PostOptions{Done: reserved, Failed: canceled}); err != nil {
		return err
	}
	return o.become(ctx, "placed", o.Product)
}

// Motet fills a parameter named Outcome with the result of a post or task, or with its failure.
type (
	Price   struct{ Outcome int64 }
	Receipt struct{ Outcome string }
	Reason  struct{ Outcome motet.Failure }
)

func (o *Order) Reserved(ctx *motet.EntityContext, price Price) error {
	o.Cents = price.Outcome
	self := Orders.Self(ctx)
	paid, canceled := motet.DoWith(self, (*Order).Paid, Receipt{}), motet.DoWith(self, (*Order).Canceled, Reason{})
	charge := motet.TaskWith(Payments, (*Payment).Charge, Charge{o.Card, o.Cents})
	if _, err := ctx.StartTask("charge", charge, motet.TaskOptions{Done: paid, Failed: canceled}); err != nil {
		return err
	}
	return o.become(ctx, "reserved", o.Cents)
}

func (o *Order) Paid(ctx *motet.EntityContext, receipt Receipt) error {
	return o.become(ctx, "paid", receipt.Outcome)
}

func (o *Order) Canceled(ctx *motet.EntityContext, reason Reason) error {
	if o.Status == "reserved" {
		if err := o.take(ctx, -o.Count); err != nil {
			return err
		}
	}
	return o.become(ctx, "canceled", reason.Outcome.Err())
}

// Payment stands in for a provider, which would get attempt.TaskID() as its idempotency key.
type Payment struct{}
type Charge struct {
	Card  string
	Cents int64
}

func (*Payment) Charge(attempt *motet.Attempt, c Charge) (string, error) {
	time.Sleep(time.Second)
	if c.Card == "bad" {
		return "", ErrDeclined
	}
	return "receipt " + attempt.TaskID(), nil
}

// command calls a method with the JSON of a request, once for each Idempotency-Key.
func command[T, P any](system *motet.System, entity *motet.Entity[T], method func(T, *motet.EntityContext, P) error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var parameters P
		if err := json.NewDecoder(r.Body).Decode(&parameters); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		call := motet.DoWith(entity.Get(system, r.FormValue("key")), method, parameters)
		if err := call.WithIdempotencyKey(r.Header.Get("Idempotency-Key")).Ask(r.Context()); errors.Is(err, motet.ErrRefusal) {
			http.Error(w, err.Error(), http.StatusConflict)
		} else if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		}
	}
}

// report answers with the lines of a query that has one parameter and two columns.
func report(db *sql.DB, query string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		rows, err := db.QueryContext(r.Context(), query, r.FormValue("key"))
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		defer rows.Close()
		for name, value := "", ""; rows.Next() && rows.Scan(&name, &value) == nil; {
			fmt.Fprintln(w, name, value)
		}
	}
}

// live sends the events of an order. When it ends, the browser reconnects to any server with Last-Event-ID.
func live(system *motet.System) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		after := r.Header.Get("Last-Event-ID")
		events, err := motet.FollowRows[string](r.Context(), Orders.Get(system, r.FormValue("key")), "events", after)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		w.Header().Set("Content-Type", "text/event-stream")
		for w.(http.Flusher).Flush(); events.Next(); w.(http.Flusher).Flush() {
			fmt.Fprintf(w, "id: %s\ndata: %s\n\n", events.Value().Cursor, must(json.Marshal(events.Value().Value)))
		}
		if errors.Is(events.Err(), motet.ErrNotFound) {
			fmt.Fprint(w, "event: reload\ndata:\n\n")
		}
	}
}

const page = `<!doctype html><pre id=out></pre><script>
const events = new EventSource("/events" + location.search)
events.onmessage = event => out.append(JSON.parse(event.data) + "\n")
events.addEventListener("reload", () => location.reload())</script>`

func main() {
	url := os.Getenv("MOTET_CLUSTER__URL")
	system := must(motet.Start(context.Background(), motet.Config{}))
	defer system.Close(context.Background())
	check(Users.Host(system, nil))
	check(Sellers.Host(system, nil))
	check(Orders.Host(system, nil))
	must(Payments.Serve(system, nil, 10))

	driver, source := "postgres", url+"&search_path=motet" // The URL must have a query, such as ?sslmode=disable.
	if file, ok := strings.CutPrefix(url, "sqlite:"); ok {
		driver, source = "sqlite3", file
	}
	db := must(sql.Open(driver, source))
	check(system.Cluster().WaitUp(context.Background())) // The tables exist now.

	ending, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	http.Handle("/register", command(system, Users, (*User).Register))
	http.Handle("/offer", command(system, Sellers, (*Seller).Offer))
	http.Handle("/place", command(system, Orders, (*Order).Place))
	http.Handle("/search", report(db, `SELECT key, value->>'status' FROM rows_orders WHERE value->>'buyer' = $1 ORDER BY key`))
	http.Handle("/dashboard", report(db, `SELECT p.id, coalesce(sum(CAST(o.value->>'cents' AS bigint)), 0) || ' cents, ' || (p.value->>'stock') || ' left'
		FROM rows_sellers_products p LEFT JOIN rows_orders o
		ON o.value->>'seller' = p.key AND o.value->>'product' = p.id AND o.value->>'status' = 'paid'
		WHERE p.key = $1 GROUP BY p.id, p.value ORDER BY p.id`))
	http.Handle("/events", live(system))
	http.HandleFunc("/order", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, page) })
	// Requests end with the signal, because Shutdown would wait for the live pages for ever.
	server := &http.Server{Addr: os.Args[1], BaseContext: func(net.Listener) context.Context { return ending }}
	go func() { log.Println(server.ListenAndServe()); stop() }()
	<-ending.Done()
	check(server.Shutdown(context.Background()))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
