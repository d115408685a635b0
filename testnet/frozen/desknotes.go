package main

import (
	"net/url"

	"github.com/oauth2-proxy/mockoidc"
)

// The notes of handOverTask.
const (
	giversNote = "called the shop 已致电商户"
	ownersNote = "waiting for the lease"
)

// handOverTask has olga give a task to otto, with a note from each. It returns the path of the task's page.
func (s *fixtureBuilder) handOverTask(address string, provider *mockoidc.MockOIDC) (string, error) {
	giver, err := signIn(s.ctx, s.networkPath(), address, provider, "olga", "officers")
	if err != nil {
		return "", err
	}
	owner, err := signIn(s.ctx, s.networkPath(), address, provider, "otto", "officers")
	if err != nil {
		return "", err
	}
	task := s.makeTask(giver)
	if s.err != nil {
		return "", s.err
	}
	if _, err := giver.post(task+"/note", url.Values{"note": {giversNote}, "to": {"id-of-otto"}}); err != nil {
		return "", err
	}
	_, err = owner.post(task+"/note", url.Values{"note": {ownersNote}})
	return task, err
}

// makeTask has the hub report a merchant that the desk's institution watches.
func (s *fixtureBuilder) makeTask(officer *visitor) (path string) {
	const merchant = "0102/DESK-TASK\n"
	s.run("member-1", merchant, "inbox", "watch", "--kind", "merchant", "-")
	s.run("hub", merchant, "list", "import", "--kind", "merchant", "--code", "12", "-")
	s.retryFunc(func() error {
		inbox, err := officer.get("inbox?all=no")
		if err == nil {
			path, err = inbox.find(`(inbox/subjects?-[^"?/#]+)`)
		}
		return err
	})
	return path
}
