//go:build guides

package testnet

import (
	"cmp"
	"fmt"
	"html"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console"
	"github.com/risknet/risknet/risk"
)

var (
	linkPattern   = regexp.MustCompile(`<a [^>]*href="([^"#]+)`)
	numberPattern = regexp.MustCompile(`[0-9a-f]{8,}|\d+`)
	advicePattern = regexp.MustCompile(`class="card verdict"[^>]*><span class="advice (\w+)"`)
)

// visitor uses an institution's console.
type visitor struct {
	*demoFixture
	browser *http.Client
	start   *url.URL
}

func (demo *demoFixture) visit(institution string) visitor {
	c, err := demo.net.Client(institution, "")
	demo.must(err)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	demo.must(err)
	server := console.New(c, listener.Addr().String(), filepath.Dir(demo.net.Plan.Profiles[institution]))
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(demo.ctx, listener) })
	demo.Cleanup(c.Close)
	demo.Cleanup(serving.Wait)
	jar, _ := cookiejar.New(nil)
	v := visitor{demoFixture: demo, browser: &http.Client{Jar: jar}}
	_, v.start = v.get(server.Link(""))
	return v
}

func (v visitor) get(address string) (page string, at *url.URL) {
	response, err := v.browser.Get(address)
	v.must(err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	v.must(err)
	if page = string(body); response.StatusCode != http.StatusOK || strings.Contains(page, `class="notice bad" role="alert"`) {
		_, fault, _ := strings.Cut(page, `role="alert"`)
		v.Errorf("%s: status %d: %.300s", address, response.StatusCode, fault)
	}
	if strings.Contains(page, "cannot determine the current advice") {
		v.Errorf("%s does not know its advice", address)
	}
	return page, response.Request.URL
}

// followLinks follows all links of the start page. Beyond it, it takes three of those that differ only in numbers.
func (v visitor) followLinks() (pages int) {
	queue, followed := []string{v.start.String()}, map[string]int{}
	for ; pages < len(queue); pages++ {
		page, at := v.get(queue[pages])
		for _, match := range linkPattern.FindAllStringSubmatch(page, -1) {
			link, err := at.Parse(html.UnescapeString(match[1]))
			v.must(err)
			shape := numberPattern.ReplaceAllString(link.String(), "")
			changesLook := strings.Contains(shape, "lang") || strings.Contains(shape, "theme")
			if link.Host == at.Host && !changesLook && (pages == 0 || followed[shape] < 3) && !slices.Contains(queue, link.String()) {
				followed[shape]++
				queue = append(queue, link.String())
			}
		}
	}
	return pages
}

func (demo *demoFixture) countedPayments(since time.Time) (total uint64) {
	counts, err := demo.clients[acquirer].CountPayments(demo.ctx, since)
	demo.must(err)
	for _, hour := range counts.Hours {
		total += hour.Payments()
	}
	return total
}

func (demo *demoFixture) newestDecision() (id string) {
	_, err := demo.clients[acquirer].Decisions(demo.ctx, &apiv1.ListDecisionsRequest{Limit: 1}, func(page *apiv1.ListDecisionsResponse) error {
		for _, decision := range page.Decisions {
			id = cmp.Or(id, decision.Id)
		}
		return nil
	})
	demo.must(err)
	return id
}

func (demo *demoFixture) countAlerts() (count int) {
	demo.must(demo.clients[acquirer].WatchAlerts(demo.ctx, 0, false, func(*apiv1.Alert) error {
		count++
		return nil
	}))
	return count
}

func TestConsolesOfTheDemoAgreeWithTheNodes(t *testing.T) {
	demo := newDemoFixture(t)
	since := time.Now().Add(-48 * time.Hour)
	var decision string
	var payments uint64
	var alerts int
	for _, institution := range []string{hubName, "auditor", acquirer} {
		// The last values count, because the node records the demo's own payments in the background.
		decision, payments = demo.newestDecision(), demo.countedPayments(since)
		alerts = demo.countAlerts()
		if pages := demo.visit(institution).followLinks(); pages < 30 {
			t.Errorf("%s has found only %d pages", institution, pages)
		}
	}
	if demo.newestDecision() != decision || demo.countedPayments(since) != payments || demo.countAlerts() != alerts {
		t.Error("reading pages has left a decision, an alert or a count")
	}
	hub := demo.visit(hubName)
	hub.get(hub.address("alerts"))
	demo.visit(acquirer).wantAdviceNow()
}

func (v visitor) address(page string) string {
	secret, _, _ := strings.Cut(v.start.Path[1:], "/")
	return "http://" + v.start.Host + "/" + secret + "/" + page
}

func (v visitor) wantAdviceNow() {
	c := v.clients[acquirer]
	merchant := v.story.newestRefused.Merchant.Number()
	subject, err := c.ListedSubject(v.ctx, risk.KindMerchant, merchant)
	v.must(err)
	listings, err := c.Listings(v.ctx, risk.KindMerchant, merchant, 0)
	v.must(err)
	token := subject.Tokens[0]
	want := func(advice, why string) {
		for _, path := range []string{"about", "listings/" + listings[0].Id} {
			page, _ := v.get(v.address(fmt.Sprintf("%s?subject=merchant~%d.%x", path, token.Epoch, token.Token)))
			if got := advicePattern.FindAllStringSubmatch(page, -1); len(got) != 1 || got[0][1] != advice || !strings.Contains(page, why) {
				v.Errorf("%s shows %q, want only %s, with %q", path, got, advice, why)
			}
		}
	}
	want("deny", "reflects the number and weight of independent reports")
	_, err = c.PutOverrides(v.ctx, []*apiv1.Override{{Kind: "merchant", Advice: "allow", Comment: "<known>",
		ExpiresAtMs: time.Now().Add(time.Hour).UnixMilli(), Tokens: []*apiv1.AskedListing{{Epoch: token.Epoch, Token: token.Token}}}})
	v.must(err)
	want("allow", ": &lt;known&gt;</strong>")
}
