//go:build examples

package examples

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

// These tests hold the three libraries to docs/integrate/libraries.md.

const (
	allowed    = "allow allow answered false"
	steppedUp  = "step_up step_up answered false"
	unanswered = "step_up step_up no_answer"
)

func startSuite(t *testing.T, staleAfter string) *network {
	n := startNetworkStaleAfter(t, staleAfter)
	n.addRelays()
	n.issueCertificates()
	return n
}

func TestLibrariesLoseNoPaymentToOneNode(t *testing.T) {
	for name, fault := range map[string]func(*network){
		"killed": func(n *network) { n.testnet("kill", "n2") },
		"paused": func(n *network) { n.testnet("pause", "n2") },
		"slow":   func(n *network) { n.delay(0, 3*deadline/4) },
	} {
		t.Run(name, func(t *testing.T) {
			n := startSuite(t, "30s")
			all := n.startDrivers("enforce", n.ownNodes())
			all.wantAllowedDuring(t, func() { fault(n) })
			all.forEach(t, "it is passed over", func(t *testing.T, d *driver) {
				if waited := min(d.burst(t, goodMerchant, allowed), d.burst(t, goodMerchant, allowed)); waited >= deadline/4 {
					t.Errorf("the callers still wait %s", waited)
				}
			})
		})
	}
}

func TestLibrariesRetryABusyNodeWhileAnotherIsSilent(t *testing.T) {
	n := startSuite(t, "30s")
	silent := n.startMock("nodes/n2", answerChecks(func(_ http.ResponseWriter, r *http.Request, _ string) { <-r.Context().Done() }))
	var seen sync.Map
	busyOnce := n.startMock("nodes/n3", answerChecks(func(w http.ResponseWriter, _ *http.Request, body string) {
		if _, isRetry := seen.LoadOrStore(body, true); isRetry {
			_, _ = io.WriteString(w, `{"advice": "allow"}`)
			return
		}
		http.Error(w, `{"code": "resource_exhausted", "message": "overloaded"}`, http.StatusTooManyRequests)
	}))
	n.startDrivers("enforce", []string{silent, busyOnce}).forEach(t, "the second request is answered", func(t *testing.T, d *driver) {
		d.want(t, "check", goodMerchant, allowed)
	})
}

func TestLibrariesPreferACurrentNode(t *testing.T) {
	n := startSuite(t, "30s")
	var isCutOff, isSilent [2]atomic.Bool
	var addresses []string
	for i, advice := range []string{"allow", "step_up"} {
		addresses = append(addresses, n.startMock("nodes/n2", func(w http.ResponseWriter, r *http.Request) {
			_, _ = io.Copy(io.Discard, r.Body)
			if isCutOff[i].Load() && r.URL.Path == "/readyz" {
				w.Header().Set("Risknet-Last-Good-Copy", "not ready: the view is 40s old")
			} else if isSilent[i].Load() {
				<-r.Context().Done()
			}
			_, _ = fmt.Fprintf(w, `{"advice": %q}`, advice)
		}))
	}
	all := n.startDrivers("enforce", addresses)
	wantEventually := func(name, result string) {
		all.forEach(t, name, func(t *testing.T, d *driver) { d.settle(t, goodMerchant, result) })
	}
	wantEventually("both are current", allowed)
	isCutOff[0].Store(true)
	wantEventually("the first is cut off", steppedUp)
	isCutOff[1].Store(true)
	wantEventually("neither is current", allowed)
	isSilent[0].Store(true)
	wantEventually("the first is also slow", steppedUp)
}

func TestLibrariesSayWhyThereIsNoAnswer(t *testing.T) {
	n := startSuite(t, "30s")
	all := n.startDrivers("enforce", n.ownNodes())
	all.warmUp(t)
	const malformed = "898440358120123"
	all.forEach(t, "refused", func(t *testing.T, d *driver) { d.burst(t, malformed, "step_up step_up refused") })
	n.testnet("pause", "n2", "n3")
	all.forEach(t, "all nodes hang", func(t *testing.T, d *driver) {
		if waited := d.burst(t, "0102/"+malformed, unanswered); waited > deadline*3/2 {
			t.Errorf("the callers have waited %s", waited)
		}
		if strings.Contains(d.printed(), malformed) {
			t.Errorf("an identifier was printed:\n%s", d.printed())
		}
	})
	n.testnet("resume", "n2", "n3")
	all.forEach(t, "they are back", func(t *testing.T, d *driver) { d.settle(t, goodMerchant, allowed) })
	n.run("institution", "suspend", "--reporter", n.reporter("member-1"), "--yes")
	all.forEach(t, "unenforced", func(t *testing.T, d *driver) { d.settle(t, goodMerchant, "own_system_decides allow answered") })
}

func TestLibrariesWaitForAFreshAnswer(t *testing.T) {
	n := startSuite(t, "6s")
	const stale = "step_up step_up answered true"
	all, atFirstNode := n.startDrivers("enforce", n.ownNodes()), n.startDrivers("enforce", n.ownNodes()[:1])
	all.warmUp(t)
	n.delay(1, deadline/32)
	n.delay(0, deadline) // makes the libraries open their connections to n3 now, and not within the burst's deadline
	all.warmUp(t)
	n.delay(0, 0)
	n.testnet("cut", "n2")
	atFirstNode[0].settle(t, goodMerchant, stale)
	all.forEach(t, "a stale node beside a slow fresh one", func(t *testing.T, d *driver) { d.burst(t, goodMerchant, allowed) })
	n.delay(1, deadline/2)
	all.forEach(t, "the stale answer comes first", func(t *testing.T, d *driver) { d.want(t, "check", goodMerchant, allowed) })
	n.testnet("kill", "n3")
	all.forEach(t, "no fresh node", func(t *testing.T, d *driver) { d.burst(t, goodMerchant, stale) })
}

// checkAtBothNodes returns a payment that the library has hedged, and its merchant, which has no other payment.
// That can take several attempts, because a library skips a slow node until a probe finds it fast again.
func (n *network) checkAtBothNodes(d *driver) (payment, merchant string) {
	eventually(n.t, func() (string, bool) {
		d.settle(n.t, goodMerchant, allowed)
		merchant = fmt.Sprintf("0102/hedged-%d", callsMade.Load())
		n.delay(0, deadline/2)
		payment = d.want(n.t, "check", merchant, allowed)
		n.delay(0, 0)
		stored := n.runAs("member-1", "decision", "list", "--transaction", payment, "-o", "json")
		var page struct{ Decisions []json.RawMessage }
		must(n.t, json.Unmarshal([]byte(stored), &page))
		return stored, len(page.Decisions) == 2
	})
	return payment, merchant
}

// checkWithoutID uses curl, because the command and the libraries would make up a transaction id.
func (n *network) checkWithoutID(merchant string) {
	body := `{"payment":{"amount":9900,"currency":"CNY"},"subjects":[{"role":"payee","kind":"merchant","value":"` + merchant + `"}]}`
	n.output(exec.Command("curl", "--fail", "--noproxy", "*", "--cacert", n.path("net/ca.pem"),
		"--cert", n.path("net/profiles/member-1/tls.pem"), "--key", n.path("net/profiles/member-1/tls.key"),
		"-H", "Content-Type: application/json", "-d", body, "https://"+n.nodes[1].HTTP+"/risknet.v1.Checks/Check"))
}

func TestLibrariesTreatTwoAnswersAsOnePayment(t *testing.T) {
	n := startSuite(t, "30s")
	all := n.startDrivers("enforce", n.ownNodes())
	var payments, merchants []string
	for _, d := range all {
		payment, merchant := n.checkAtBothNodes(d)
		payments, merchants = append(payments, payment), append(merchants, merchant)
	}
	for i, d := range all {
		d.want(t, "outcome", payments[i], "recorded")
		eventually(t, func() (string, bool) {
			stored := n.runAs("member-1", "decision", "list", "--outcome", "charged_back")
			return stored, strings.Count(stored, payments[i]) == 2
		})
	}
	for range 2 { // both nodes raise the alert of each
		n.checkWithoutID(merchants[0])
		payments = append(payments, "no-id")
	}
	n.report("merchant", strings.Join(merchants, "\n"))
	for _, node := range n.nodes[1:] {
		eventually(t, func() (string, bool) {
			alerts := n.runAs("member-1", "--endpoint", node.API, "alerts", "tail", "-o", "ndjson")
			return alerts, strings.Count(alerts, "\n") >= len(payments)
		})
	}
	slices.Sort(payments)
	all[:2].forEach(t, "one alert", func(t *testing.T, d *driver) {
		_, reply := d.call(t, "alerts", "-")
		cursor, alerts, _ := strings.Cut(reply, " ")
		if !slices.Equal(slices.Sorted(strings.FieldsSeq(alerts)), payments) {
			t.Errorf("got %q, want one alert for each of %s", reply, payments)
		}
		if _, reply := d.call(t, "alerts", cursor); reply != cursor {
			t.Errorf("after the cursor %s: %q", cursor, reply)
		}
	})
}

// Both copies of a hedged check then count as one payment, and two checks as two.
func TestLibrariesGiveEachPaymentWithoutAnIDItsOwn(t *testing.T) {
	n := startSuite(t, "30s")
	n.startDrivers("enforce", n.ownNodes()).forEach(t, "missing ids", func(t *testing.T, d *driver) {
		d.settle(t, goodMerchant, allowed)
		merchant := "0102/without-id-" + d.name
		for _, id := range []string{"null", "0"} {
			_, _ = fmt.Fprintln(d.stdin, id, "check", merchant) // await notices a program that has ended
			d.await(t, id)
		}
		eventually(t, func() (string, bool) {
			stored := n.runAs("member-1", "decision", "list", "--subject", "payee.merchant="+merchant, "-o", "json")
			ids := regexp.MustCompile(`auto-[\w-]+`).FindAllString(stored, -1)
			slices.Sort(ids)
			return stored, len(slices.Compact(ids)) == 2
		})
	})
}

func TestLibrariesTakeANewCertificate(t *testing.T) {
	n := startSuite(t, "30s")
	n.startDrivers("enforce", n.ownNodes()).wantAllowedDuring(t, func() {
		for _, language := range languages {
			old := n.certificate(language)
			n.issueCertificate(language)
			n.revoke(old)
		}
	})
}

func TestLibrariesStopNoPaymentInShadow(t *testing.T) {
	n := startSuite(t, "30s")
	n.report("merchant", listedMerchant)
	const queued = "own_system_decides step_up queued"
	for _, language := range languages {
		must(t, os.WriteFile(n.path(language, "tls.pem"), []byte("cut off"), 0o600))
	}
	all := n.startDrivers("shadow", n.ownNodes())
	wantTold := func(step, merchant, told string) {
		all.forEach(t, step, func(t *testing.T, d *driver) {
			if waited := d.burst(t, merchant, queued); waited >= deadline/2 {
				t.Errorf("the callers have waited %s", waited)
			}
			eventually(t, func() (string, bool) {
				reply := d.await(t, d.want(t, "check", merchant, queued)+"/told")
				return reply, strings.HasPrefix(reply, "own_system_decides "+told)
			})
		})
	}
	wantTold("a bad certificate", goodMerchant, "step_up no_answer")
	n.issueCertificates()
	wantTold("a good merchant", goodMerchant, "allow answered")
	wantTold("a listed merchant", listedMerchant, "step_up answered")
	n.testnet("pause", "n2")
	n.testnet("kill", "n3")
	wantTold("all nodes are down", goodMerchant, "step_up no_answer")
	all[:2].forEach(t, "an outcome throws nothing", func(t *testing.T, d *driver) { d.want(t, "outcome", "T-1", "recorded") })
}

func TestLibrariesDistrustServers(t *testing.T) {
	n := startSuite(t, "30s")
	n.issueServerCertificate()
	forbidden := func(_ http.ResponseWriter, r *http.Request) { t.Errorf("the wrong server got %s", r.URL) }
	redirect := http.RedirectHandler("https://"+n.startMock("nodes/n3", forbidden), http.StatusTemporaryRedirect)
	servers := []string{n.startMock("nodes/n1", forbidden), n.startMock("server", forbidden), n.startMock("nodes/n2", redirect.ServeHTTP)}
	n.startDrivers("enforce", servers).forEach(t, "another institution, no node, a redirect", func(t *testing.T, d *driver) {
		d.burst(t, goodMerchant, unanswered)
	})
	host := []string{n.startMock("nodes/n1", unknownAdvice())}
	n.startDrivers("enforce", host, "RISKNET_HOST=hub").forEach(t, "an unknown advice from a guest's host", func(t *testing.T, d *driver) {
		d.burst(t, goodMerchant, steppedUp)
	})
}

func TestLibrariesShowMarksAndLeaveOnlyAnOutageToTheOwnSystem(t *testing.T) {
	n := startSuite(t, "30s")
	mock := []string{n.startMock("nodes/n2", markedAnswers)}
	all := n.startDrivers("enforce", mock, "RISKNET_ON_NO_ANSWER=own_system_decides")
	all.forEach(t, "marks", func(t *testing.T, d *driver) {
		for range 3 {
			d.want(t, "marks", goodMerchant, "observe [own/score] ab12 allow [own/new] true")
		}
		for _, warning := range []string{"rule own/score is braked", "marked own_controls_old"} {
			if count := strings.Count(d.printed(), warning); count != 1 {
				t.Errorf("%q was logged %d times", warning, count)
			}
		}
	})
	all.forEach(t, "on_no_answer", func(t *testing.T, d *driver) {
		t.Parallel() // each waits for its deadline
		d.want(t, "check", "0102/refused", "step_up step_up refused")
		d.want(t, "check", "0102/stale", "step_up step_up answered true")
		d.want(t, "check", "0102/unavailable", "own_system_decides step_up no_answer")
	})
}

func TestLibrariesTraceIdentifyAndReport(t *testing.T) {
	n := startSuite(t, "30s")
	n.report("ip", "203.0.113.7")
	all := n.startDrivers("enforce", n.ownNodes(), "RISKNET_DESK="+n.startDesk())
	all.forEach(t, "trace", func(t *testing.T, d *driver) {
		_, reply := d.call(t, "check", goodMerchant)
		if shown := n.runAs("member-1", "decision", "show", strings.Fields(reply)[4]); !strings.Contains(shown, traceID) {
			t.Errorf("no trace id in\n%s", shown)
		}
	})
	all.forEach(t, "refund", func(t *testing.T, d *driver) {
		id := d.want(t, "refund", goodMerchant, allowed)
		if shown := n.runAs("member-1", "decision", "show", "--transaction", id); !strings.Contains(shown, "This is a refund") {
			t.Errorf("no refund in\n%s", shown)
		}
	})
	all[:2].forEach(t, "two payers decline on one order", func(t *testing.T, d *driver) { d.want(t, "payers", goodMerchant, "recorded") })
	all.forEach(t, "identity check", func(t *testing.T, d *driver) {
		id := d.want(t, "identify", "203.0.113.7", "step_up allow")
		if shown := n.runAs("member-1", "decision", "show", "--transaction", id, "-o", "json"); !strings.Contains(shown, "verified for this payment") {
			t.Errorf("the identity check did not name its payment:\n%s", shown)
		}
	})
	all[:2].forEach(t, "report", func(t *testing.T, d *driver) {
		merchant := "0102/" + d.name + "77"
		key := d.want(t, "report", merchant, "created active")
		d.settle(t, merchant, steppedUp)
		d.want(t, "lift", key, "withdrawn")
		d.settle(t, merchant, allowed)
	})
}
