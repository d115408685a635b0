package console

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/risknet/risknet/client"
)

// Run this test with -race after a change to rejectsCSV: it must not read the result of a running
// task.
func TestRejectedLinesAreSentOnlyAfterTheTask(t *testing.T) {
	c := &Console{tasks: newTaskSet()}
	defer c.tasks.shutdown()
	release := make(chan struct{})
	number := c.tasks.start(func(context.Context, *task) (any, error) {
		<-release
		return &importResult{Rejects: []client.Reject{{Line: 3, Input: "abc"}}}, nil
	})
	c.reports.add(&report{dryRunTaskID: number})
	download := func() (string, error) {
		w, request := httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/report/0/rejects.csv", nil)
		request.SetPathValue("number", "0")
		err := c.rejectsCSV(&pageContext{w: w, Request: request})
		return w.Body.String(), err
	}
	if text, err := download(); err == nil || text != "" {
		t.Errorf("while the task runs: got %q, %v; want only an error", text, err)
	}
	close(release)
	if text, err := download(); err == nil && !strings.Contains(text, "abc") {
		t.Errorf("while the task ends: got %q, want the rejected line or an error", text)
	}
	<-c.tasks.get(number).done
	if text, err := download(); err != nil || !strings.Contains(text, "abc") {
		t.Errorf("after the task: got %q, %v; want the rejected line", text, err)
	}
}
