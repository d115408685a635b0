package console_test

import (
	"html"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/risknet/risknet/console"
	"github.com/risknet/risknet/console/team"
	"github.com/risknet/risknet/console/trail"
)

// deskSeat is one person's session at the desk of member-1, without the sign-in.
type deskSeat struct {
	*webClient
	console *console.Console
}

// openDesk returns an officer who is also an approver. A colleague has proposed to end an exception.
func (s *offices) openDesk(t *testing.T) deskSeat {
	shared := &team.Team{Now: time.Now, Limits: s.Config.People.Limits}
	var err error
	shared.Trail, err = trail.Open(t.TempDir(), time.Now)
	s.Must(err)
	shared.Tasks, err = team.OpenTasks(t.TempDir(), time.Now)
	s.Must(err)
	shared.Proposals, err = team.OpenProposals(t.TempDir(), shared.Trail, time.Now)
	s.Must(err)
	seat := func(name string, roles ...team.Role) deskSeat {
		person := func() team.Person { return team.Person{ID: name, Name: name, Roles: roles} }
		pages := console.NewAtDesk(t.Context(), s.member, &team.Seat{Team: shared, Person: person})
		server := httptest.NewServer(pages)
		t.Cleanup(server.Close)
		return deskSeat{&webClient{t: t, client: server.Client(), baseURL: server.URL + team.Root + "/"}, pages}
	}
	officer, approver := seat("olga", team.Officer), seat("arno", team.Officer, team.Approver)
	s.acquirer.post(200, "exceptions", "kind", "merchant", "value", "0102/E", "advice", "deny", "until", dateInAMonth(), "comment", "known")
	officer.post(200, html.UnescapeString(officer.find(officer.get(200, "exceptions"), `exceptions/end\?[^"]*`)))
	return approver
}
