// The Go peer of the test of methods: `peer host`, or `peer call PREFIX`.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"time"

	"motet.dev/motet"
)

var wallets = motet.NewEntity[*Wallet]("wallets", motet.ClassOptions{PublishState: true, Followed: []string{"history"}})
var rates = motet.NewTasks[*Rates]("rates")
var errNoFunds = motet.NewRefusal("NoFunds")

type (
	Wallet struct {
		Balance int64
		Notes   []string
		History motet.RowList[Entry]
	}
	Entry struct {
		AmountPaid int64
		MadeAt     time.Time
	}
	Rates  struct{}
	Sum    struct{ Amount int64 }
	Limit  struct{ UpTo int64 }
	Source struct {
		Source string
		Amount int64
	}
)

func (w *Wallet) Deposit(_ *motet.EntityContext, s Sum) (int64, error) {
	w.Balance += s.Amount
	return w.Balance, nil
}

func (w *Wallet) Withdraw(_ *motet.EntityContext, s Sum) (int64, error) {
	if w.Balance -= s.Amount; w.Balance < 0 {
		return 0, fmt.Errorf("%w: only %d left", errNoFunds, w.Balance+s.Amount)
	}
	return w.Balance, nil
}

func (w *Wallet) GetBalance(*motet.EntityContext) (int64, error)  { return w.Balance, nil }
func (w *Wallet) GetNotes(*motet.EntityContext) ([]string, error) { return w.Notes, nil }

func (w *Wallet) Crash(_ *motet.EntityContext, s Sum) error {
	w.Balance += s.Amount
	return errors.New("planted bug")
}

func (w *Wallet) Count(_ *motet.EntityContext, limit Limit, send func(int64) error) error {
	for number := int64(1); number <= limit.UpTo; number++ {
		if err := send(number); err != nil {
			return err
		}
	}
	if limit.UpTo == 2 {
		return errNoFunds
	}
	return nil
}

func (w *Wallet) Pull(ctx *motet.EntityContext, from Source) error {
	self, sum := wallets.Self(ctx), Sum{from.Amount}
	return ctx.Post(motet.CallWith(wallets.Get(ctx.System(), from.Source), (*Wallet).Withdraw, sum), motet.PostOptions{
		Done:   motet.DoWith(self, (*Wallet).Pulled, Pulled{Amount: sum.Amount}),
		Failed: motet.DoWith(self, (*Wallet).NotPulled, NotPulled{Amount: sum.Amount}),
	})
}

type (
	Pulled    struct{ Amount, Outcome int64 }
	NotPulled struct {
		Amount  int64
		Outcome motet.Failure
	}
	Converted struct{ Outcome int64 }
)

func (w *Wallet) Pulled(_ *motet.EntityContext, p Pulled) error {
	w.Balance += p.Amount
	w.Notes = append(w.Notes, fmt.Sprintf("pulled %d, %d left", p.Amount, p.Outcome))
	return nil
}

func (w *Wallet) NotPulled(_ *motet.EntityContext, p NotPulled) error {
	refusal, ok := errors.AsType[*motet.Refusal](p.Outcome.Err())
	if !ok {
		return fmt.Errorf("the outcome is not a refusal: %v", p.Outcome)
	}
	w.Notes = append(w.Notes, fmt.Sprintf("not pulled %d: %s: %s", p.Amount, refusal.Name, refusal.Text))
	return nil
}

func (w *Wallet) Later(ctx *motet.EntityContext, s Sum) error {
	return ctx.Remind("later", motet.CallWith(wallets.Self(ctx), (*Wallet).Deposit, s), motet.After(time.Millisecond))
}

func (w *Wallet) Record(ctx *motet.EntityContext, s Sum) (int64, error) {
	return w.History.Append(ctx, Entry{s.Amount, time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)})
}

func (w *Wallet) Convert(ctx *motet.EntityContext, s Sum) error {
	_, err := ctx.StartTask("convert", motet.TaskWith(rates, (*Rates).Double, s), motet.TaskOptions{
		Done: motet.DoWith(wallets.Self(ctx), (*Wallet).Converted, Converted{}),
	})
	return err
}

func (w *Wallet) Converted(ctx *motet.EntityContext, c Converted) error {
	_, err := w.Record(ctx, Sum{c.Outcome})
	return err
}

func (*Rates) Double(_ *motet.Attempt, s Sum) (int64, error) { return 2 * s.Amount, nil }

func call(ctx context.Context, system *motet.System, prefix string) {
	a, b := wallets.Get(system, prefix+"-a"), wallets.Get(system, prefix+"-b")
	deposit := func(amount int64) motet.Invocation[int64] { return motet.CallWith(a, (*Wallet).Deposit, Sum{amount}) }
	balanceOf := func(wallet motet.EntityRef[*Wallet]) int64 {
		return must(motet.Call(wallet, (*Wallet).GetBalance).Ask(ctx))
	}
	fmt.Println("deposit", must(deposit(100).Ask(ctx)))

	var refusal *motet.Refusal
	if _, err := motet.CallWith(a, (*Wallet).Withdraw, Sum{500}).Ask(ctx); errors.Is(err, errNoFunds) && errors.As(err, &refusal) {
		fmt.Println("refused", refusal.Text)
	}
	fmt.Println("once", must(deposit(10).WithIdempotencyKey("k").Ask(ctx)), must(deposit(10).WithIdempotencyKey("k").Ask(ctx)))
	var failure *motet.Error
	if err := motet.DoWith(a, (*Wallet).Crash, Sum{5}).WithIdempotencyKey("c").Ask(ctx); errors.As(err, &failure) {
		fmt.Println("bug", failure.Code, balanceOf(a))
	}
	fmt.Println("reused", must(deposit(1).WithIdempotencyKey("c").Ask(ctx)))

	for _, upTo := range []int64{3, 2} {
		line := []any{"stream"}
		numbers := must(motet.CallStreamWith(ctx, a, (*Wallet).Count, Limit{upTo}))
		for numbers.Next() {
			line = append(line, numbers.Value())
		}
		if errors.Is(numbers.Err(), errNoFunds) {
			line = append(line, "refused")
		} else {
			check(numbers.Err())
		}
		fmt.Println(append(line, balanceOf(a))...)
	}

	check(deposit(6).Post(ctx))
	fmt.Println("posted", balanceOf(a))

	for _, amount := range []int64{20, 900} {
		check(motet.DoWith(b, (*Wallet).Pull, Source{prefix + "-a", amount}).Ask(ctx))
	}
	var notes []string
	for ; len(notes) < 2; time.Sleep(10 * time.Millisecond) {
		notes = must(motet.Call(b, (*Wallet).GetNotes).Ask(ctx))
	}
	for _, note := range notes {
		fmt.Println(note)
	}

	check(motet.DoWith(b, (*Wallet).Later, Sum{7}).Ask(ctx))
	for balanceOf(b) == 20 {
		time.Sleep(10 * time.Millisecond)
	}
	fmt.Println("reminded", balanceOf(b))

	fmt.Println("recorded", must(motet.CallWith(a, (*Wallet).Record, Sum{5}).Ask(ctx)))
	check(motet.DoWith(a, (*Wallet).Convert, Sum{4}).Ask(ctx))
	history, line := must(motet.FollowRows[Entry](ctx, a, "history", 0)), "followed"
	defer history.Close()
	for count := 0; count < 2 && history.Next(); count++ {
		line += fmt.Sprintf(" %d:%d", history.Value().ID, history.Value().Value.AmountPaid)
	}
	check(history.Err())
	fmt.Println(line)
}

func main() {
	system := must(motet.Start(context.Background(), motet.Config{}))
	if os.Args[1] == "host" {
		check(wallets.Host(system, nil))
		must(rates.Serve(system, nil, 4))
		fmt.Println("ready")
		must(io.Copy(io.Discard, os.Stdin))
	} else {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		call(ctx, system, os.Args[2])
	}
	check(system.Close(context.Background()))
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
