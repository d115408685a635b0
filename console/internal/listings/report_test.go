package listings

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/web"
)

// Run this test with -race after a change to rejectsCSV: it must not read the result of a running
// task.
func TestRejectedLinesAreSentOnlyAfterTheTask(t *testing.T) {
	c := New(&web.Session{Tasks: web.NewTaskSet()}, nil)
	defer c.Tasks.Shutdown()
	release := make(chan struct{})
	number := c.Tasks.Start(func(context.Context, *web.Task) (any, error) {
		<-release
		return &importResult{Rejects: []client.Reject{{Line: 3, Input: "abc"}}}, nil
	})
	c.reports.add(&report{dryRun: c.Tasks.Get(number)})
	download := func() (string, error) {
		w, request := httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/report/0/rejects.csv", nil)
		request.SetPathValue("number", "0")
		err := c.rejectsCSV(&web.Page{Out: w, Request: request})
		return w.Body.String(), err
	}
	if text, err := download(); err == nil || text != "" {
		t.Errorf("while the task runs: got %q, %v; want only an error", text, err)
	}
	close(release)
	if text, err := download(); err == nil && !strings.Contains(text, "abc") {
		t.Errorf("while the task ends: got %q, want the rejected line or an error", text)
	}
	<-c.Tasks.Get(number).Done
	if text, err := download(); err != nil || !strings.Contains(text, "abc") {
		t.Errorf("after the task: got %q, %v; want the rejected line", text, err)
	}
}
