package console_test

import (
	"context"
	"errors"
	"regexp"
	"strconv"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console"
)

// codePattern matches a whole command for the user to copy. Such a command may have flags.
var codePattern = regexp.MustCompile(`<code>risknet [^<]*</code>`)

func TestInboxNamesNoFlagInItsSentences(t *testing.T) {
	node := &fakeNode{}
	for i, kind := range console.EntryKinds() {
		node.inbox = append(node.inbox, &apiv1.InboxEntry{
			Id: strconv.Itoa(i), What: kind, State: "new", Count: 2, Reporter: "0a", UndoFrom: 51, UndoTo: 57,
		})
	}
	web := openConsole(t, node, "inbox")
	for _, language := range []string{"en", "zh-CN"} {
		var pages string
		for _, list := range []string{"inbox?all=yes&lang=", "inbox?lang="} {
			pages += web.get(200, list+language)
		}
		wantTexts(t, pages, "risknet rules activate", "/undo?range=51-57&amp;reporter=0a")
		if flags := flagPattern.FindAllString(codePattern.ReplaceAllString(pages, ""), -1); flags != nil {
			t.Errorf("in %s, the inbox names the flags %q", language, flags)
		}
	}
}

func TestFailedFeedbackAboutAlertIsNotConfirmed(t *testing.T) {
	node := &fakeNode{}
	node.alerts = []*apiv1.Alert{newAlert(1, "T-1", "listed", "")}
	page := openConsole(t, nodeWithoutSigner{node}, "alerts").post(400, "alerts/41.7", "action", "deny")
	wantTexts(t, page, "no signing key here")
	if strings.Contains(page, "Recorded.") {
		t.Error("the page confirms feedback that was not sent")
	}
}

type nodeWithoutSigner struct{ *fakeNode }

func (nodeWithoutSigner) Author(context.Context) (*client.Author, error) {
	return nil, errors.New("no signing key here")
}
