package desk_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/desk"
	"github.com/risknet/risknet/console/team"
	"github.com/risknet/risknet/testnet/desktest"
)

func wantInLog(site *desktest.Site, text string) {
	site.T.Helper()
	if log := site.Read(filepath.Join(site.Dir, "desk.log")); !strings.Contains(string(log), text) {
		site.T.Errorf("%q is not in the log:\n%s", text, log)
	}
}

func TestNoFileHasAnIdentifierAfterADay(t *testing.T) {
	site, officer, approver := startTeam(t)
	profile := string(site.Read(site.Config.Profile))
	const phone, order, words = "13905717777", "ORDER-20260001", "zhang sanfeng"
	for _, text := range []string{phone, order, words, casino} {
		officer.Post("search", "q", text)
		for _, page := range []string{"", "decisions/", "decisions?transaction=", "decisions.csv?transaction=", "holds?open=", "about?subject="} {
			officer.Get(page + url.QueryEscape(text))
		}
		for _, page := range []string{"decisions/", "inbox/", "holds/"} {
			officer.Post(page+url.QueryEscape(text), "result", text, "state", text, "act", text)
		}
		officer.Post("holds/partners", "partner", text, "currency", "CNY", "amount", "1").Want(400)
		officer.Post("undo", "range", text).Want(400)
	}
	officer.Post("ask", "role", "payer", "kind", "phone", "value", phone, "transaction_id", order).Want(200, "This is a look-up")
	question := &client.Question{}
	site.Must(errors.Join(question.Set("payer.phone", phone), question.Set("transaction_id", order)))
	answer, err := site.Client("member-1").Check(t.Context(), question)
	site.Must(err)
	payment := "decisions/" + answer.DecisionId
	officer.Await(payment, order)
	officer.Post(payment, "result", "confirmed_fraud", "note", words).Want(200, "Record an outcome · confirmed fraud", "<bdi>olga</bdi>")
	officer.Post("warnings/send", "partner", "member-2", "orders", order, "code", "12").Want(200, ">Activity<")
	reportOne(officer, casino)
	proposeException(officer, casino, "allow").Want(200, waiting)
	release(approver, proposeException(officer, casino, "deny"))
	release(approver, report(officer, "file", "0102/UPLOADED-1\n"))
	release(approver, officer.Post("inbox-watch", "kind", "phone", "values", phone), phone)
	report(officer, "file", "0102/UPLOADED-2\n").Want(200, waiting)
	newProgram(site, "member-1", "cases").report(phone, casino).Want(200)

	wantInTrail(site, 4, `"name":"olga","act":"search","step":"begun","route":"POST /search"`)
	wantInTrail(site, 4, `"name":"olga","act":"export"`)
	site.Must(filepath.WalkDir(site.Dir, func(path string, entry fs.DirEntry, err error) error {
		for _, text := range []string{phone, "13905718888", order, "sanfeng", "CASINO", "UPLOADED"} {
			if err == nil && !entry.IsDir() && strings.Contains(path+string(site.Read(path)), text) {
				t.Errorf("%s has %s", path, text)
			}
		}
		return err
	}))
	if string(site.Read(site.Config.Profile)) != profile {
		t.Error("the desk has written its profile")
	}
}

func TestLimitsHoldOnEachPageAndAfterRestart(t *testing.T) {
	t.Parallel()
	site := desktest.New(t)
	site.Config.People.Limits = team.Limits{Lookups: 2, Uploads: 1}
	officer := site.Start().SignIn("olga", "officers")
	for _, merchant := range []string{casino, "0102/SECOND", casino} {
		officer.Post("search", "q", merchant).Want(200)
		officer.Post("listings", "kind", "merchant", "value", merchant).Want(200)
	}
	report(officer, "file", "0102/A-1\n")

	site.Restart()
	officer = site.SignIn("olga", "officers")
	const third, refusal = "0102/THIRD", "limit of 2 lookups a day"
	for _, page := range []string{"listings", "decisions", "ask"} {
		officer.Post(page, "role", "payee", "kind", "merchant", "value", third).Want(429, refusal)
	}
	officer.Await(officer.Post("search", "q", third).Path, refusal)
	proposeException(officer, third, "allow").Want(429, refusal)
	report(officer, "value", third).Want(429, refusal)
	officer.Get(site.SignIn("vera", "viewers").Post("listings", "kind", "merchant", "value", third).Want(200).Path).Want(429, refusal)
	officer.Upload("report", "kind", "merchant", "file", third).Want(429, "limit of 1 uploads a day")
	officer.Upload("inspections", "file", "merchant,result\n0102/1,passed\n").Want(429, "limit of 1 uploads a day")
	officer.Post("inbox-watch", "kind", "merchant", "values", third).Want(429, "limit of 1 uploads a day")

	site.Later(24 * time.Hour)
	site.SignIn("olga", "officers").Post("listings", "kind", "merchant", "value", third).Want(200)
}

func TestNothingHappensWithoutTheTrail(t *testing.T) {
	site, officer, approver := startTeam(t)
	proposal := proposeException(officer, casino, "deny")
	digest := approver.Get(proposal.Path).Find(seen)
	trail, readyz := filepath.Join(site.Config.Data, "trail"), "http://"+site.Config.Probes+"/readyz"
	site.Must(os.Rename(trail, trail+".away"))
	for _, page := range []desktest.Page{
		approver.Post(proposal.Path+"/release", "seen", digest), officer.Post("search", "q", casino), officer.Get("decisions.csv"),
		newProgram(site, "member-1", "cases").report("k", casino),
	} {
		page.Want(503, "cannot be written")
	}
	officer.Get(readyz).Want(503)
	wantStopped(site, "member-1", casino, false)

	site.Must(os.Rename(trail+".away", trail))
	officer.Await(readyz, "ok")
	release(approver, proposal)
}

func TestBackupRestoresRetriesAndNoProposals(t *testing.T) {
	site, officer, _ := startTeam(t)
	cases := newProgram(site, "member-1", "cases")
	id := cases.report("k", casino).Find(listingID)
	proposeException(officer, casino, "allow")
	path := filepath.Join(t.TempDir(), "desk.tar.gz")
	_, err := desk.Backup(site.Config, path)
	site.Must(err)
	if _, err := desk.Backup(site.Config, path); err == nil {
		t.Error("a backup has replaced a file")
	}
	site.Stop()
	site.Config.Data = filepath.Join(site.Dir, "restored")
	unpacked, err := gzip.NewReader(bytes.NewReader(site.Read(path)))
	site.Must(err)
	archive := tar.NewReader(unpacked)
	for header, err := archive.Next(); err == nil; header, err = archive.Next() {
		content, _ := io.ReadAll(archive)
		file := filepath.Join(site.Config.Data, header.Name)
		site.Must(os.MkdirAll(filepath.Dir(file), 0o700))
		site.Must(os.WriteFile(file, content, 0o600))
	}
	site.Start().SignIn("arno", "approvers").Get("proposals").Want(200, "No proposals.")
	cases.report("k", casino).Want(200, "created", id)
	wantInTrail(site, 1, `"step":"proposed"`)
}

func TestDeskWarnsOfNodesWithoutEditors(t *testing.T) {
	site, officer, _ := startTeam(t)
	officer.Await("exceptions", "At node n2, your officers")
	officer.Get("http://"+site.Config.Probes+"/metrics").Want(200, "risknet_desk_node_warnings 1", "risknet_desk_sessions 2")
	wantInLog(site, "At node n2")
	desktest.New(t, "another").Start().SignIn("vera", "viewers").Await("proposals", "Node n2 does not let the desk")

	site = desktest.New(t, "member-1").Start()
	release(site.SignIn("arno", "approvers"), proposeException(site.SignIn("olga", "officers"), casino, "deny"))
	officer.Get("http://"+site.Config.Probes+"/metrics").Want(200, "risknet_desk_node_warnings 0")
}

func TestDeskRefusesPersonalProfilesAndBadSettings(t *testing.T) {
	site, _, _ := startTeam(t)
	good := string(site.Read(filepath.Join(site.Dir, "desk.yaml")))
	for _, c := range [][3]string{
		{"member-1.yaml", "hub.yaml", "has the role hub"},
		{"member-1.yaml", "auditor.yaml", "has the role auditor"},
		{"", "", "another desk is using"},
		{"url: https", "url: http", "people.url: "},
		{"http://127.0.0.1", "http://sso.example", "people.oidc.issuer: "},
		{"scopes:", "recheck: 16m, scopes:", "people.oidc.recheck: "},
		{"  roles:", "  idle_timeout: 0s\n  roles:", "people.idle_timeout: must be from 1m to 12h"},
		{"tls: {", "# {", "tls.certificate: required"},
		{"roles: {", "# {", "people.roles: "},
		{", daily_limit: 2", "", "programs.allow[1]: "},
		{"probes:", "demo: true\nprobes:", "demo"},
	} {
		path := filepath.Join(site.Dir, "bad.yaml")
		site.Must(os.WriteFile(path, []byte(strings.Replace(good, c[0], c[1], 1)), 0o600))
		config, err := desk.LoadConfig(path)
		if err == nil {
			err = (&desk.Desk{Config: config, Log: slog.New(slog.DiscardHandler), Now: time.Now}).Run(t.Context(), desk.Listeners{})
		}
		if err == nil || !strings.Contains(err.Error(), c[2]) {
			t.Errorf("%s: got %v, want %s", c[1], err, c[2])
		}
	}
}

func TestADeletedTrailIsNoted(t *testing.T) {
	site := desktest.New(t).Start()
	site.SignIn("olga", "officers")
	site.Restart()
	site.SignIn("olga", "officers")
	site.Stop()
	if strings.Contains(site.Trail(), "trail_deleted") {
		t.Fatal("a whole trail counts as deleted")
	}
	site.Must(os.RemoveAll(filepath.Join(site.Config.Data, "trail")))
	site.Start().SignIn("olga", "officers")
	if trail := site.Trail(); !strings.Contains(trail, `"reason":"trail_deleted"`) {
		t.Errorf("the new trail begins with %s", trail)
	}
}
