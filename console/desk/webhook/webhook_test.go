package webhook

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/team"
)

func TestEachItemIsPostedOnceAndAtMostOnceAMinute(t *testing.T) {
	var posted []string
	reply := `{"code":19024}`
	chat := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		posted = append(posted, string(body))
		_, _ = io.WriteString(w, reply)
	}))
	defer chat.Close()
	p := &Poster{Config: Config{filepath.Join(t.TempDir(), "url"), `{"text":"{{text}}"}`, "zh-CN"}, Origin: "https://desk.example"}
	if err := os.WriteFile(p.URLFile, []byte(chat.URL+"/SECRET"), 0o600); err != nil {
		t.Fatal(err)
	}
	start := time.Now()
	hold, _ := OfEntry(&apiv1.InboxEntry{Id: "hold-1", What: "hold_asked", Order: "A-1", DueMs: start.UnixMilli()}, start)
	proposal := OfProposal(team.Proposal{ID: "P", At: start})
	announce := func(seconds, wantCount int, wantErr bool, items ...Item) {
		t.Helper()
		p.Announce(t.Context(), items, start.Add(time.Duration(seconds)*time.Second))
		if len(posted) != wantCount || (p.Err() != nil) != wantErr || wantErr && strings.Contains(p.Err().Error(), "127.0.0.1") {
			t.Fatalf("after %d s: got the error %v and the messages %q", seconds, p.Err(), posted)
		}
	}
	announce(0, 1, true, hold)
	reply = `{"code":0}`
	announce(59, 1, true, hold)
	announce(60, 2, false, hold)
	announce(61, 2, false, hold, proposal)
	announce(120, 3, false, hold, proposal)
	announce(999, 3, false, hold, proposal)
	if last := posted[2]; !strings.Contains(last, "复核单") || !strings.Contains(last, "/desk/proposals") || strings.Contains(last, "止付") {
		t.Errorf("got %s, want only the proposal", last)
	}
	chat.Close()
	announce(1000, 3, true, OfProposal(team.Proposal{ID: "Q", At: start}))
}

func TestComplaintIsUrgentOnlyOnItsLastDay(t *testing.T) {
	now := time.Now()
	for hours, want := range map[time.Duration]bool{23: true, 25: false} {
		if _, isUrgent := OfEntry(&apiv1.InboxEntry{What: "complaint_waits", DueMs: now.Add(hours * time.Hour).UnixMilli()}, now); isUrgent != want {
			t.Errorf("%d hours before the deadline: got %v", hours, isUrgent)
		}
	}
}

func TestBodyMustBeJSONWithThePlaceOfTheText(t *testing.T) {
	for body, isValid := range map[string]bool{`{"a":"x {{text}}"}`: true, `{"a":{{text}}}`: false, `{"a":"text"}`: false, "": false} {
		if err := (Config{URLFile: "url", Body: body}).Validate(); (err == nil) != isValid {
			t.Errorf("%s: got %v", body, err)
		}
	}
}
