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

var wallets = motet.NewEntity[*Wallet]("wallets")
var rates = motet.NewEntity[*Rates]("rates")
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
	none = motet.None
)

func (w *Wallet) Deposit(_ *motet.Context, s Sum) (int64, error) {
	w.Balance += s.Amount
	return w.Balance, nil
}

func (w *Wallet) Withdraw(_ *motet.Context, s Sum) (int64, error) {
	if w.Balance -= s.Amount; w.Balance < 0 {
		return 0, fmt.Errorf("%w: only %d left", errNoFunds, w.Balance+s.Amount)
	}
	return w.Balance, nil
}

func (w *Wallet) GetBalance(*motet.Context, none) (int64, error)  { return w.Balance, nil }
func (w *Wallet) GetNotes(*motet.Context, none) ([]string, error) { return w.Notes, nil }

func (w *Wallet) Crash(_ *motet.Context, s Sum) (none, error) {
	w.Balance += s.Amount
	return none{}, errors.New("planted bug")
}

func (w *Wallet) Count(_ *motet.Context, limit Limit, send func(int64) error) error {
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

func (w *Wallet) Pull(ctx *motet.Context, from Source) (none, error) {
	self, sum := wallets.Self(ctx), Sum{from.Amount}
	return none{}, ctx.PostCall(motet.Call(wallets.Get(ctx.System(), from.Source), (*Wallet).Withdraw, sum),
		motet.Done(motet.Call(self, (*Wallet).Pulled, Pulled{Amount: sum.Amount})),
		motet.Failed(motet.Call(self, (*Wallet).NotPulled, NotPulled{Amount: sum.Amount})))
}

type (
	Pulled    struct{ Amount, Outcome int64 }
	NotPulled struct {
		Amount  int64
		Outcome motet.Failure
	}
	Converted struct{ Outcome int64 }
)

func (w *Wallet) Pulled(_ *motet.Context, p Pulled) (none, error) {
	w.Balance += p.Amount
	w.Notes = append(w.Notes, fmt.Sprintf("pulled %d, %d left", p.Amount, p.Outcome))
	return none{}, nil
}

func (w *Wallet) NotPulled(_ *motet.Context, p NotPulled) (none, error) {
	var refusal *motet.Refusal
	if !errors.As(p.Outcome.Err(), &refusal) {
		return none{}, fmt.Errorf("the outcome is not a refusal: %v", p.Outcome)
	}
	w.Notes = append(w.Notes, fmt.Sprintf("not pulled %d: %s: %s", p.Amount, refusal.Name, refusal.Text))
	return none{}, nil
}

func (w *Wallet) Later(ctx *motet.Context, s Sum) (none, error) {
	return none{}, ctx.Remind("later", motet.Call(wallets.Self(ctx), (*Wallet).Deposit, s), motet.After(time.Millisecond))
}

func (w *Wallet) Record(ctx *motet.Context, s Sum) (int64, error) {
	return w.History.Append(ctx, Entry{s.Amount, time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)})
}

func (w *Wallet) Convert(ctx *motet.Context, s Sum) (none, error) {
	_, err := ctx.StartTask("convert", motet.Task(rates, (*Rates).Double, s), motet.Done(motet.Call(wallets.Self(ctx), (*Wallet).Converted, Converted{})))
	return none{}, err
}

func (w *Wallet) Converted(ctx *motet.Context, c Converted) (none, error) {
	_, err := w.Record(ctx, Sum{c.Outcome})
	return none{}, err
}

func (*Rates) Double(_ *motet.Context, s Sum) (int64, error) { return 2 * s.Amount, nil }

func call(ctx context.Context, system *motet.System, prefix string) {
	a, b := wallets.Get(system, prefix+"-a"), wallets.Get(system, prefix+"-b")
	deposit := func(amount int64) motet.Invocation[int64] { return motet.Call(a, (*Wallet).Deposit, Sum{amount}) }
	balanceOf := func(wallet motet.EntityRef[*Wallet]) int64 {
		return must(motet.Call(wallet, (*Wallet).GetBalance, none{}).Ask(ctx))
	}
	fmt.Println("deposit", must(deposit(100).Ask(ctx)))

	var refusal *motet.Refusal
	if _, err := motet.Call(a, (*Wallet).Withdraw, Sum{500}).Ask(ctx); errors.Is(err, errNoFunds) && errors.As(err, &refusal) {
		fmt.Println("refused", refusal.Text)
	}
	fmt.Println("once", must(deposit(10).PostForReply(ctx, "k")), must(deposit(10).PostForReply(ctx, "k")))
	var failure *motet.Error
	if _, err := motet.Call(a, (*Wallet).Crash, Sum{5}).PostForReply(ctx, "c"); errors.As(err, &failure) {
		fmt.Println("bug", failure.Code, balanceOf(a))
	}
	fmt.Println("reused", must(deposit(1).PostForReply(ctx, "c")))

	for _, upTo := range []int64{3, 2} {
		line := []any{"stream"}
		numbers := must(motet.CallStream(ctx, a, (*Wallet).Count, Limit{upTo}, motet.StreamOptions{}))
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

	check(deposit(6).Post(ctx, ""))
	fmt.Println("posted", balanceOf(a))

	for _, amount := range []int64{20, 900} {
		must(motet.Call(b, (*Wallet).Pull, Source{prefix + "-a", amount}).Ask(ctx))
	}
	var notes []string
	for ; len(notes) < 2; time.Sleep(10 * time.Millisecond) {
		notes = must(motet.Call(b, (*Wallet).GetNotes, none{}).Ask(ctx))
	}
	for _, note := range notes {
		fmt.Println(note)
	}

	must(motet.Call(b, (*Wallet).Later, Sum{7}).Ask(ctx))
	for balanceOf(b) == 20 {
		time.Sleep(10 * time.Millisecond)
	}
	fmt.Println("reminded", balanceOf(b))

	fmt.Println("recorded", must(motet.Call(a, (*Wallet).Record, Sum{5}).Ask(ctx)))
	must(motet.Call(a, (*Wallet).Convert, Sum{4}).Ask(ctx))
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
		check(wallets.Host(system, nil, motet.DurableOptions{PublishState: true, Followed: []string{"history"}}))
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
