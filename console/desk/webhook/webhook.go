// Package webhook tells a team's chat that something urgent waits at the desk. The chat's operator is a third party,
// so a message says only what kind of thing waits, and until when. The address has a secret, so no error quotes it.
package webhook

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/settings"
)

const (
	placeholder = "{{text}}"
	// minPause is the least time between two messages.
	minPause = time.Minute
	// maxPause limits the pause between retries, because a hold request expires after two hours.
	maxPause = 15 * time.Minute
	timeout  = 10 * time.Second
)

// Config is the key webhook of desk.yaml.
type Config struct {
	URLFile string `yaml:"url_file"`
	// Body is JSON, with {{text}} inside a string.
	Body     string `yaml:"body"`
	Language string `yaml:"language"`
}

// Validate accepts the zero value, which means that there is no webhook.
func (c Config) Validate() error {
	switch {
	case c == Config{}:
		return nil
	case c.URLFile == "":
		return problem.Errorf("%s: required; set it as in docs/deploy/desk.md", "webhook.url_file")
	case !strings.Contains(c.Body, placeholder) || !json.Valid(c.bodyWith("some text")):
		return problem.Errorf("webhook.body: must be JSON with {{text}} inside a string; copy the example for your chat tool from docs/deploy/desk.md")
	case !slices.Contains([]string{"", "en", "zh-CN"}, c.Language):
		return problem.Errorf("webhook.language: must be en or zh-CN; remove it to use English")
	}
	return nil
}

func (c Config) bodyWith(text string) []byte {
	quoted, _ := json.Marshal(text) // a text cannot fail
	return bytes.ReplaceAll([]byte(c.Body), []byte(placeholder), quoted[1:len(quoted)-1])
}

// Address reads the file, so that a new address needs no restart.
func (c Config) Address() (string, error) {
	text, err := settings.ReadFile(c.URLFile, settings.MaxBytes)
	if err != nil {
		return "", problem.Errorf("webhook.url_file: %w; specify a file that contains the webhook URL", err)
	}
	address := strings.Trim(string(text), "\ufeff \t\r\n")
	if parsed, err := url.Parse(address); err != nil || parsed.Host == "" || parsed.Scheme != "https" && parsed.Scheme != "http" {
		return "", problem.Errorf("webhook.url_file: contains no URL; add one line that begins with https://")
	}
	return address, nil
}

// Poster remembers what it has announced. Only Err is safe for concurrent use.
type Poster struct {
	Config
	// Origin is the desk's URL.
	Origin string

	deliveries map[string]delivery // by the key of each waiting item
	triedAt    time.Time
	err        atomic.Pointer[error]
}

// delivery is the state of one item. The zero value means that no message has named it yet.
type delivery struct {
	hasArrived bool
	pause      time.Duration // before the next retry
}

// Err returns the error of the last message.
func (p *Poster) Err() error {
	if err := p.err.Load(); err != nil {
		return *err
	}
	return nil
}

// Announce posts those of the waiting items that are new, unless it has tried within the last minute. They stay new
// until a message has arrived. Each failure doubles an item's pause, and the shortest pause applies, so earlier
// failures do not delay a new item.
func (p *Poster) Announce(ctx context.Context, waiting []Item, now time.Time) {
	var news []Item
	deliveries, pause := map[string]delivery{}, maxPause
	for _, item := range waiting {
		state := p.deliveries[item.key]
		deliveries[item.key] = state
		if !state.hasArrived {
			news = append(news, item)
			pause = min(pause, state.pause)
		}
	}
	p.deliveries = deliveries
	if len(news) == 0 || now.Sub(p.triedAt).Abs() < max(pause, minPause) {
		return
	}
	p.triedAt = now
	err := p.post(ctx, message(news, p.Origin, p.Language == "zh-CN"))
	p.err.Store(&err)
	for _, item := range news {
		doubled := max(2*deliveries[item.key].pause, minPause)
		deliveries[item.key] = delivery{hasArrived: err == nil, pause: min(doubled, maxPause)}
	}
}

// client follows no redirect, which would turn the POST into a GET that seems to succeed.
var client = &http.Client{Timeout: timeout, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}

func (p *Poster) post(ctx context.Context, text string) error {
	address, err := p.Address()
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, address, bytes.NewReader(p.bodyWith(text)))
	if err != nil {
		return errNoAnswer
	}
	request.Header.Set("Content-Type", "application/json; charset=utf-8")
	response, err := client.Do(request)
	if _, isUntrusted := errors.AsType[*tls.CertificateVerificationError](err); isUntrusted {
		return problem.Errorf("webhook: its certificate is not trusted; add its CA to this machine's trust store")
	}
	if err != nil {
		return errNoAnswer
	}
	defer response.Body.Close()
	return refusalOf(response)
}

var errNoAnswer = problem.Errorf("webhook: not responding; check the URL in webhook.url_file, and the firewall")
