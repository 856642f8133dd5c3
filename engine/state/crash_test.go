package state

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// deployTwo simulates the state operations of deploying a queue and a topic. holders lists the
// existing resources that already have their names. deployTwo returns the creates that were
// rejected because the stack cannot prove that it owns such a resource.
func deployTwo(t *testing.T, k *Stack, holders map[string]Holder) (refused map[string]*NameHeldError, lock *Lock, end func(Settlement)) {
	t.Helper()
	opt := lockOptions(new(warningLog))
	opt.FailFast = true
	lock, err := k.Lock(t.Context(), opt)
	if err != nil {
		t.Fatal(err)
	}
	r, _, err := k.Read(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	p, err := k.Presence(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	l := k.OpenLedger(t.Context(), p.Ledger, r)
	evidence := k.Evidence(r.Clone(), l)
	refused = map[string]*NameHeldError{}
	for _, i := range []Intent{queueIntent("Q"), topicIntent("T")} {
		h, held := holders[i.LogicalID]
		if held {
			if v := evidence.License(t.Context(), h); v.Proof == "" {
				refused[i.LogicalID] = evidence.Refusal(h, v)
				continue
			}
		}
		i.Keep = held
		intend(t, l, i)
	}
	return refused, lock, func(s Settlement) {
		if err := l.Settle(t.Context(), s); err != nil {
			t.Error(err)
		}
		if err := lock.Release(t.Context()); err != nil {
			t.Error(err)
		}
	}
}

func TestRunAfterACrashAdoptsOnlyResourcesThatTheCrashedRunCreated(t *testing.T) {
	queue := func(created time.Time) Holder {
		return Holder{LogicalID: "Q", Type: typeQueue, Name: "shop-Q", PhysicalID: "https://sqs.eu-west-1.amazonaws.com/1/shop-Q", Created: created}
	}
	topic := Holder{LogicalID: "T", Type: typeTopic, Name: "shop-T", PhysicalID: "arn:aws:sns:eu-west-1:1:shop-T"}

	// crash simulates a run that dies after creating both resources. It returns their creation time
	// and the topic's ownership tag.
	crash := func(t *testing.T, c *cloud, k *Stack) (made time.Time, tag string) {
		r := LockRecord{Owner: "dead", Operation: "deploy", Acquired: time.Now(), Expires: at(LockTTL)}
		c.PutObject(bucket, lockKey, r.marshal())
		l := k.OpenLedger(t.Context(), false, nil)
		tag = intend(t, l, queueIntent("Q"), topicIntent("T"))[1].OwnerTag
		made = time.Now()
		time.Sleep(LockTTL)
		return made, tag
	}
	both := map[string]Fate{"Q": FateOver, "T": FateOver}

	t.Run("adopts resources proven by tag or creation time", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			c, k := inProcessShop(t)
			made, tag := crash(t, c, k)
			ours := topic
			ours.OwnerTag = tag
			holders := map[string]Holder{"Q": queue(made), "T": ours}
			refused, lock, _ := deployTwo(t, k, holders)
			if len(refused) != 0 {
				t.Fatalf("refused %v; want none", refused)
			}
			// The second run also dies before it saves any state. The create-token ledger must
			// still prove to a third run that the stack owns both resources.
			lock.Release(t.Context())
			refused, _, end := deployTwo(t, k, holders)
			if len(refused) != 0 {
				t.Fatalf("then refused %v; want none", refused)
			}
			end(Settlement{Fates: both})
			if d := c.ledger(t); len(d.sent) != 0 {
				t.Errorf("entries left: %v", d.sent)
			}
			// Once the ledger entries are removed, the ownership tag alone does not prove that the
			// stack owns a resource.
			refused, _, end = deployTwo(t, k, holders)
			if len(refused) != 2 {
				t.Errorf("refused %v, want both", refused)
			}
			end(Settlement{})
		})
	})
	t.Run("rejects unproven resources, with import advice", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			c, k := inProcessShop(t)
			made, _ := crash(t, c, k)
			refused, _, end := deployTwo(t, k, map[string]Holder{"Q": queue(made.Add(LockInterval + 2*Skew)), "T": topic})
			end(Settlement{})
			for _, id := range []string{"Q", "T"} {
				if err := refused[id]; err == nil || !err.Own || !strings.Contains(err.Remedy(), "cdkd-action import Shop --resource "+id+"=") {
					t.Errorf("%s: %v; want a rejection with Own set and import advice", id, err)
				}
			}
			if d := c.ledger(t); len(d.sent) != 2 || d.sent["Q"].FailedAt != 0 {
				t.Errorf("ledger %+v; want both entries unchanged", d)
			}
		})
	})
	t.Run("creates again if the names are free", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			c, k := inProcessShop(t)
			crash(t, c, k)
			refused, _, end := deployTwo(t, k, nil)
			if len(refused) != 0 {
				t.Fatalf("refused %v; want none", refused)
			}
			if e := c.ledger(t).sent["Q"]; e.FirstSentAt < time.Now().Add(-time.Second).UnixMilli() {
				t.Errorf("the new create reuses the old entry: %+v", e)
			}
			end(Settlement{Fates: both})
		})
	})
	t.Run("two runs at once: one writes", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			c, k := inProcessShop(t)
			first, second := k.OpenLedger(t.Context(), false, nil), k.OpenLedger(t.Context(), false, nil)
			intend(t, first, queueIntent("Q"))
			_, err := second.Intend(t.Context(), queueIntent("Q"))
			if _, ok := errors.AsType[*ConflictError](err); !ok {
				t.Fatalf("got %v; want a ConflictError", err)
			}
			if err := second.Settle(t.Context(), Settlement{}); err == nil {
				t.Error("Settle succeeded after a ledger conflict; want an error")
			}
			if d := c.ledger(t); d.nonce != first.Nonce() || d.sent["Q"].FailedAt != 0 {
				t.Errorf("ledger %+v; want the first run's ledger unchanged", d)
			}
		})
	})
}
