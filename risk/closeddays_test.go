package risk

import (
	"testing"
	"time"
)

// An institution closes a day by publishing the hash of that day's payment totals.
func TestCloseDays(t *testing.T) {
	network := newTestNetwork(t)
	network.raiseProtocol(ProtocolVersion)
	dayNumber := func(days int) uint32 {
		return DayNumber(time.UnixMilli(network.now).UTC().AddDate(0, 0, days).Format(time.DateOnly))
	}
	for _, c := range []struct {
		name string
		days []DayCommitment
		want Refusal
	}{
		{"a week", []DayCommitment{{dayNumber(-7), 1, Hash{1}}, {dayNumber(-6), 1, Hash{2}}}, Accepted},
		{"the same version again", []DayCommitment{{dayNumber(-7), 1, Hash{1}}}, AlreadyExists},
		{"a correction", []DayCommitment{{dayNumber(-7), 2, Hash{3}}}, Accepted},
		{"an older version", []DayCommitment{{dayNumber(-7), 1, Hash{4}}}, AlreadyExists},
		{"a new day together with a closed one", []DayCommitment{{dayNumber(-6), 1, Hash{5}}, {dayNumber(-5), 1, Hash{5}}}, AlreadyExists},
		{"a future day", []DayCommitment{{dayNumber(3), 1, Hash{1}}}, BadField},
		{"a day more than two years ago", []DayCommitment{{dayNumber(-900), 1, Hash{1}}}, BadField},
		{"a date that does not exist", []DayCommitment{{20260230, 1, Hash{1}}}, BadField},
		{"without a hash", []DayCommitment{{dayNumber(-4), 1, Hash{}}}, BadField},
		{"days out of order", []DayCommitment{{dayNumber(-3), 1, Hash{1}}, {dayNumber(-4), 1, Hash{1}}}, BadField},
		{"no days", nil, NothingToDo},
	} {
		got := Accepted
		if res := network.signAndApply(network.command(acquirer, 1, &CloseDays{Days: c.days}), nil); res.Refusal != nil {
			got = res.Refusal.Kind
		}
		if got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
	closed, err := loadClosedDay(network.state, acquirer.id, dayNumber(-7))
	if err != nil || closed == nil || closed.Version != 2 || closed.Hash != (Hash{3}) {
		t.Errorf("the record of the day is %+v (%v)", closed, err)
	}
	for id, day := range map[ID]uint32{acquirer.id: dayNumber(-5), wallet.id: dayNumber(-7)} {
		if closed, err := loadClosedDay(network.state, id, day); err != nil || closed != nil {
			t.Errorf("a day that was never closed has the record %+v (%v)", closed, err)
		}
	}
}

// The network's operator (the hub) enters the totals of all payments from before the first daily
// report. It stores them under a special day number, EarlierTotalsDay. Protocol 7 nodes refuse this
// number as an invalid date. Newer nodes must do the same until the protocol is raised.
func TestEarlierTotalsNeedHubAndProtocol8(t *testing.T) {
	for _, c := range []struct {
		name     string
		protocol uint32
		author   actor
		day      DayCommitment
		want     Refusal
	}{
		{"the hub under protocol 7", 7, hub, DayCommitment{EarlierTotalsDay, 1, Hash{1}}, BadField},
		{"a member under protocol 7", 7, acquirer, DayCommitment{EarlierTotalsDay, 1, Hash{1}}, BadField},
		{"the hub", 8, hub, DayCommitment{EarlierTotalsDay, 1, Hash{1}}, Accepted},
		{"a member", 8, acquirer, DayCommitment{EarlierTotalsDay, 1, Hash{1}}, NotPermitted},
		{"the hub without a hash", 8, hub, DayCommitment{EarlierTotalsDay, 1, Hash{}}, BadField},
		{"the hub with the day before", 8, hub, DayCommitment{EarlierTotalsDay - 1, 1, Hash{1}}, BadField},
	} {
		network := newTestNetwork(t)
		network.raiseProtocol(c.protocol)
		got := Accepted
		if res := network.signAndApply(network.command(c.author, 1, &CloseDays{Days: []DayCommitment{c.day}}), nil); res.Refusal != nil {
			got = res.Refusal.Kind
		}
		if got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
	if DayNumber(EarlierTotalsDate) != EarlierTotalsDay {
		t.Errorf("%s is not the day %d", EarlierTotalsDate, EarlierTotalsDay)
	}
}

// loadClosedDay reads an institution's newest commitment for a day. It returns nil if the day was
// never closed.
func loadClosedDay(st State, reporter ID, day uint32) (*ClosedDay, error) {
	d := &ClosedDay{Reporter: reporter, DayCommitment: DayCommitment{Day: day}}
	raw, err := (&stateMachine{State: st}).load(d.key(), d.read)
	if err != nil || raw == nil {
		return nil, err
	}
	return d, nil
}
