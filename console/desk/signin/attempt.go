package signin

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/risknet/risknet/console/team"
)

const (
	signInLife    = 10 * time.Minute
	attemptCookie = "sign-in-" // followed by the state

	// By default, nginx takes 4 KiB of headers in a response, and 8 KiB of cookies in a request.
	maxPageBytes     = 1000
	maxAttemptsBytes = 4000 // of all attempts of a browser
	maxRemovals      = 10   // in one response
)

// attempt is a sign-in that has begun. It is only a cookie, so strangers cannot fill the desk's memory. The
// cookie is named after the state, so several tabs can sign in at once. State, nonce and verifier are derived
// from its value.
type attempt struct {
	beganAt time.Time
	page    string
	// isRenewal is set if the browser had a session. Only then may the provider answer without a question.
	isRenewal bool
	// browser changes whenever somebody signs in or out in the browser; see [Gate.browserOf].
	browser string

	state, nonce, verifier string
}

func (g *Gate) derive(purpose, text string) string {
	mac := hmac.New(sha256.New, []byte(g.secret))
	mac.Write([]byte(purpose + " " + text))
	return base64.RawURLEncoding.EncodeToString(mac.Sum(nil))
}

func (g *Gate) browserOf(r *http.Request) string {
	return g.derive("browser", g.cookie(r, sessionCookie))
}

// openAttempt sets the cookie of a new attempt that leads to the requested page.
func (g *Gate) openAttempt(w http.ResponseWriter, r *http.Request, isRenewal bool) attempt {
	page := r.URL.RequestURI()
	if len(page) > maxPageBytes {
		page = team.Root + "/"
	}
	value := strings.Join([]string{
		strconv.FormatInt(g.Team.Now().UnixMilli(), 10),
		base64.RawURLEncoding.EncodeToString([]byte(page)),
		strconv.FormatBool(isRenewal),
		g.browserOf(r),
		rand.Text(),
	}, ".")
	a := g.decodeAttempt(value)
	g.removeOldAttempts(w, r, maxAttemptsBytes-len(value))
	g.setCookie(w, attemptCookie+a.state, value, int(signInLife.Seconds()))
	return a
}

// decodeAttempt takes only a value that [Gate.openAttempt] has made.
func (g *Gate) decodeAttempt(value string) attempt {
	fields := strings.Split(value, ".")
	millis, _ := strconv.ParseInt(fields[0], 10, 64)
	page, _ := base64.RawURLEncoding.DecodeString(fields[1])
	isRenewal, _ := strconv.ParseBool(fields[2])
	return attempt{
		beganAt: time.UnixMilli(millis), page: string(page), isRenewal: isRenewal, browser: fields[3],
		state: g.derive("state", value), nonce: g.derive("nonce", value), verifier: g.derive("verifier", value),
	}
}

// removeOldAttempts keeps the newest attempts that fit into a number of bytes.
func (g *Gate) removeOldAttempts(w http.ResponseWriter, r *http.Request, bytes int) {
	var states []string
	for _, cookie := range slices.Backward(r.Cookies()) { // browsers send the oldest first
		state, isAttempt := strings.CutPrefix(cookie.Name, g.cookieName(attemptCookie))
		if !isAttempt {
			continue
		}
		bytes -= len(cookie.Name) + len(cookie.Value)
		if bytes < 0 {
			states = append(states, state)
		}
	}
	for _, state := range states[:min(len(states), maxRemovals)] {
		g.setCookie(w, attemptCookie+state, "", removed)
	}
}

// takeAttempt returns the attempt that the provider answers, and removes its cookie.
func (g *Gate) takeAttempt(w http.ResponseWriter, r *http.Request) (a attempt, isValid bool) {
	state := r.URL.Query().Get("state")
	value := g.cookie(r, attemptCookie+state)
	if !hmac.Equal([]byte(state), []byte(g.derive("state", value))) {
		return a, false
	}
	g.setCookie(w, attemptCookie+state, "", removed)
	a = g.decodeAttempt(value)
	return a, g.Team.Now().Sub(a.beganAt) < signInLife
}

// useAttempt succeeds once for each attempt, even if the provider accepts a code twice.
func (g *Gate) useAttempt(a attempt) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	_, isUsed := g.usedStates[a.state]
	now := g.Team.Now()
	maps.DeleteFunc(g.usedStates, func(_ string, end time.Time) bool { return now.After(end) })
	g.usedStates[a.state] = a.beganAt.Add(2 * signInLife)
	return !isUsed
}
