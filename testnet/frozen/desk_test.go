//go:build guides

package main

import (
	"context"
	"encoding/json"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/oauth2-proxy/mockoidc"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/desk"
	"github.com/risknet/risknet/console/team"
	"github.com/risknet/risknet/console/trail"
	"github.com/risknet/risknet/internal/testkit/await"
)

// The current desk must open the folder and the backup of each released desk, and go on working.
//
// The nodes and the desk run at the time of the recording, but commands are signed and dates are
// validated with the real time. So the test releases only a proposal that needs neither.
func TestOpenReleasedDesk(t *testing.T) {
	files, err := filepath.Glob("testdata/*/" + deskFile)
	if err != nil || len(files) == 0 {
		t.Fatalf("found no desk in testdata: %v", err)
	}
	for _, file := range files {
		dir := filepath.Dir(file)
		t.Run(filepath.Base(dir)+"/stopped", func(t *testing.T) {
			t.Parallel()
			d := unpackDesk(t, dir)
			d.start()
			d.wantKnownReports()
			d.wantDailyLimitUsed()
			d.continueTask()
			d.decideProposals()
			d.wantContinuedTrail()
		})
		t.Run(filepath.Base(dir)+"/backup", func(t *testing.T) {
			t.Parallel()
			d := unpackDesk(t, dir)
			d.config.Data = t.TempDir()
			unpack(t, filepath.Join(dir, deskBackupFile), d.config.Data)
			d.start()
			d.wantKnownReports()
			d.wantDailyLimitUsed()
			d.continueTask()
			d.wantContinuedTrail()
		})
	}
}

// openedDesk is a desk that runs the current code on a release's data, with its network.
type openedDesk struct {
	DeskRecording
	t        *testing.T
	dir      string // of the network
	config   desk.Config
	network  *openedRelease
	provider *mockoidc.MockOIDC
	stop     func()
}

func (d *openedDesk) must(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatal(err)
	}
}

func unpackDesk(t *testing.T, releaseDir string) *openedDesk {
	t.Helper()
	d := &openedDesk{t: t, dir: t.TempDir()}
	text, err := os.ReadFile(filepath.Join(releaseDir, deskFile))
	d.must(err)
	d.must(json.Unmarshal(text, &d.DeskRecording))
	unpack(t, filepath.Join(releaseDir, deskNetworkFile), d.dir)
	renewCertificates(t, d.dir)
	d.config, err = desk.LoadConfig(filepath.Join(d.dir, "desk", "desk.yaml"))
	d.must(err)
	return d
}

// start verifies the trail, and starts the nodes, an identity provider and the desk.
func (d *openedDesk) start() {
	d.t.Helper()
	if chain := d.verifyTrail(); chain.Lines != d.TrailLines || chain.LastHash != d.TrailHash {
		d.t.Fatalf("the trail is %+v, want %d lines up to %s", chain, d.TrailLines, d.TrailHash)
	}
	d.startNodes()
	var err error
	d.provider, err = startProvider()
	d.must(err)
	d.t.Cleanup(func() { _ = d.provider.Server.Close() })
	listeners := desk.Listeners{People: d.listen(), Programs: d.listen()}
	d.config.People.OIDC.Issuer = d.provider.Issuer()
	d.config.People.Listen = listeners.People.Addr().String()
	d.config.People.URL = "https://" + d.config.People.Listen
	d.config.Programs.Listen = listeners.Programs.Addr().String()

	ctx, cancel := context.WithCancel(d.t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		server := &desk.Desk{Config: d.config, Log: discardLog, Now: d.network.now}
		if err := server.Run(ctx, listeners); err != nil && ctx.Err() == nil {
			d.t.Errorf("the desk has ended: %v", err)
		}
	})
	d.stop = func() {
		cancel()
		running.Wait()
	}
	d.t.Cleanup(d.stop)
}

// startNodes also points the desk's profile at the port that its node has got.
func (d *openedDesk) startNodes() {
	d.t.Helper()
	d.network = &openedRelease{profiles: filepath.Join(d.dir, "profiles"), now: startClock(d.Now)}
	d.network.serve(d.t, loadNodeConfig(d.t, d.dir, "n1"))
	member := loadNodeConfig(d.t, d.dir, "n2")
	d.network.serve(d.t, member)
	editor := &fixtureBuilder{}
	editor.editYAML(d.config.Profile, d.config.Profile, func(fields map[string]any) {
		fields["endpoint"], _ = d.network.addresses.Load(member.Listen.API)
		fields["http"], _ = d.network.addresses.Load(member.Listen.HTTP)
	})
	d.must(editor.err)
	d.network.addresses.Range(func(_, actual any) bool {
		d.network.addresses.Store(actual, actual)
		return true
	})
	d.network.hub, d.network.localClient = d.network.client(d.t, "hub"), d.network.client(d.t, "member-1")
	d.network.makeWritable(d.t)
}

func (d *openedDesk) listen() net.Listener {
	d.t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	d.must(err)
	return listener
}

func (d *openedDesk) verifyTrail() trail.Chain {
	d.t.Helper()
	chain, err := trail.Verify(filepath.Join(d.config.Data, "trail"))
	d.must(err)
	return chain
}

func (d *openedDesk) program() *visitor {
	d.t.Helper()
	program, err := connectProgram(await.Context(d.t), d.dir, d.config.Programs.Listen)
	d.must(err)
	return program
}

// wantKnownReports repeats the program's requests. They must get the same answers, and send nothing.
func (d *openedDesk) wantKnownReports() {
	d.t.Helper()
	program := d.program()
	for _, call := range d.Calls {
		answer, err := program.call(call.Method, call.Request)
		d.must(err)
		if !isUnchanged(d.t, json.RawMessage(answer.body), json.RawMessage(call.Answer)) {
			d.t.Errorf("%s %s: want\n%s\ngot\n%s", call.Method, call.Request, call.Answer, answer.body)
		}
	}
	otherContent := `{"key":"single","subjects":[{"kind":"merchant","value":"0102/OTHER"}],"code":12}`
	if answer, err := program.call("Report", otherContent); answer.status != http.StatusConflict {
		d.t.Errorf("a key of the release was not refused for other content: %v", err)
	}
	outbox, err := os.Open(filepath.Join(d.config.Data, "outbox.ndjson"))
	d.must(err)
	defer outbox.Close()
	if sent, err := client.ReadOutbox(outbox); err != nil || len(sent) != len(programRequests) {
		d.t.Errorf("the outbox has %d commands, want %d: %v", len(sent), len(programRequests), err)
	}
}

// wantDailyLimitUsed fails unless the desk counts the program's reports in the release's trail.
func (d *openedDesk) wantDailyLimitUsed() {
	d.t.Helper()
	newReport := `{"key":"new","subjects":[{"kind":"merchant","value":"0102/NEW"}],"code":12}`
	if answer, err := d.program().call("Report", newReport); answer.status != http.StatusTooManyRequests {
		d.t.Errorf("a report above the daily limit was not refused as such: %v", err)
	}
}

// continueTask adds a note to the release's task, which must keep its owner and its earlier notes.
func (d *openedDesk) continueTask() {
	d.t.Helper()
	if d.Task == "" {
		return
	}
	const newNote = "the lease has arrived"
	owner, err := signIn(await.Context(d.t), d.dir, d.config.People.Listen, d.provider, "otto", "officers")
	d.must(err)
	shown, err := owner.post(d.Task+"/note", url.Values{"note": {newNote}})
	d.must(err)
	for _, note := range []string{giversNote, ownersNote, newNote} {
		if !strings.Contains(shown.body, note) {
			d.t.Errorf("the task's page lacks the note %q", note)
		}
	}
	tasks, err := team.OpenTasks(filepath.Join(d.config.Data, "tasks"), d.network.now)
	d.must(err)
	task := tasks.Get(strings.TrimPrefix(d.Task, "inbox/"))
	var authors []string
	for _, note := range task.Notes {
		authors = append(authors, note.Author.Name)
	}
	if task.Owner.ID != "id-of-otto" || task.Giver.ID != "id-of-olga" || !slices.Equal(authors, []string{"olga", "otto", "otto"}) {
		d.t.Errorf("got the task %+v, want one that olga gave to otto, with her note and his two", task)
	}
}

// decideProposals has an approver work on the proposals that the release has stored.
func (d *openedDesk) decideProposals() {
	d.t.Helper()
	approver, err := signIn(await.Context(d.t), d.dir, d.config.People.Listen, d.provider, "arno", "approvers")
	d.must(err)
	for _, name := range []string{releasedProposal, rejectedProposal, watchingProposal, terminatingProposal} {
		if name == terminatingProposal && d.Proposals[name] == "" {
			continue // the release had no terminations
		}
		_, err := approver.get(d.Proposals[name])
		d.must(err)
		if answer, err := approver.post(d.Proposals[name]+"/reject", url.Values{"reason": {"not needed"}}); answer.status != http.StatusBadRequest {
			d.t.Errorf("the proposal %q does not wait, but a decision was not refused: %v", name, err)
		}
	}

	// The approver must type an identifier after a restart, and the stored tokens decide if it is right.
	adding := d.Proposals[addingProposal]
	if answer, err := approver.post(adding+"/identifier", url.Values{"value": {"0102/OTHER"}}); answer.status != http.StatusBadRequest {
		d.t.Errorf("a wrong identifier was not refused: %v", err)
	}
	_, err = approver.post(adding+"/identifier", url.Values{"value": {proposedMerchant}})
	d.must(err)
	_, err = approver.post(adding+"/reject", url.Values{"reason": {"not needed"}})
	d.must(err)

	d.awaitAdvice(exceptedMerchant, "deny")
	_, err = approver.post(d.Proposals[endingProposal]+"/identifier", url.Values{"value": {exceptedMerchant}})
	d.must(err)
	d.must(approver.release(d.Proposals[endingProposal]))
	d.awaitAdvice(exceptedMerchant, "allow")
	await.Condition(d.t, "the trail names both persons of the released proposal", func() bool {
		return slices.ContainsFunc(d.readTrail()[d.TrailLines:], func(e trail.Entry) bool {
			return "proposals/"+e.Proposal == d.Proposals[endingProposal] && e.Step == trail.Done && e.Proposer == "olga" && e.Name == "arno"
		})
	})
}

func (d *openedDesk) awaitAdvice(merchant, advice string) {
	d.t.Helper()
	await.Condition(d.t, merchant+" gets "+advice, func() bool {
		return d.network.check(d.t, "payee.merchant", merchant).Advice == advice
	})
}

// readTrail leaves out a line that the desk is still writing.
func (d *openedDesk) readTrail() []trail.Entry {
	d.t.Helper()
	files, err := filepath.Glob(filepath.Join(d.config.Data, "trail", "*.jsonl"))
	d.must(err)
	var lines string
	for _, file := range files {
		text, err := os.ReadFile(file)
		d.must(err)
		lines += string(text)
	}
	return decodeLines[trail.Entry](d.t, []byte(lines[:strings.LastIndex(lines, "\n")+1]))
}

// wantContinuedTrail stops the desk, and expects its lines in one chain with the release's.
func (d *openedDesk) wantContinuedTrail() {
	d.t.Helper()
	d.stop()
	if chain := d.verifyTrail(); chain.Lines <= d.TrailLines {
		d.t.Fatalf("the trail has %d lines, want more than the release's %d", chain.Lines, d.TrailLines)
	}
	if first := d.readTrail()[d.TrailLines]; first.Previous != d.TrailHash {
		d.t.Errorf("the first new line follows %s, want %s", first.Previous, d.TrailHash)
	}
}
