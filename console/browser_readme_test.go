//go:build browser

package console_test

import (
	"context"
	"io"
	"log/slog"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/jobs/demostory"
	"github.com/risknet/risknet/testnet"
)

// The README shows the page of a fraud that the demo's acquirer has refused.
func TestReadmePictureComesFromTheDemo(t *testing.T) {
	for language, want := range map[string]string{"en": "2 institutions have reported the merchant", "zh": "2 家机构"} {
		if language == "zh" && *screenshotDir == "" { // a second demo takes long, and shows nothing else
			continue
		}
		ctx, interrupt := context.WithCancel(t.Context())
		defer interrupt()
		profile, ended := make(chan string), make(chan error, 1)
		demo := &testnet.Demo{Nodes: 3, Out: io.Discard, Log: slog.New(slog.DiscardHandler), Stay: true, Chinese: language == "zh"}
		demo.Open = func(_ context.Context, profiles map[string]string) error {
			profile <- profiles["member-1"]
			return nil
		}
		go func() { ended <- demo.Run(ctx) }()
		select {
		case path := <-profile:
			showRefusedFraud(t, path, language, want)
		case err := <-ended:
			t.Fatal(err)
		}
		interrupt()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	}
}

func showRefusedFraud(t *testing.T, path, language, want string) {
	profile, err := client.LoadProfile(path)
	if err != nil {
		t.Fatal(err)
	}
	acquirer, err := client.Dial(profile, "")
	if err != nil {
		t.Fatal(err)
	}
	defer acquirer.Close()
	page := ""
	request := &apiv1.ListDecisionsRequest{Advice: "deny", Outcome: "confirmed_fraud", Limit: 1}
	if _, err := acquirer.Decisions(t.Context(), request, func(found *apiv1.ListDecisionsResponse) error {
		for _, decision := range found.Decisions {
			page = "decisions/" + decision.Id
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	pages := startConsole(t, acquirer)
	pages.MarkDemo()
	startBrowser(t, language).takeScreenshotOfHeight("payment-"+language, pages.Link(page), "", 690)

	visitor := openLink(t, pages, "")
	wantTexts(t, visitor.get(200, page+"?lang="+language), want)
	wantInOrder(t, visitor.get(200, "inbox?lang=en"), "Network benefits", "Needs your action")
	wantTexts(t, visitor.get(200, "holds/"+newestHold(t, acquirer)+"?lang=zh-CN"), demostory.NothingArrived.Chinese())
}

func newestHold(t *testing.T, acquirer *client.Client) (id string) {
	if err := acquirer.Inbox(t.Context(), 0, nil, func(e *apiv1.InboxEntry) error {
		if e.What == "hold_asked" {
			id = e.Hold
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	return id
}
