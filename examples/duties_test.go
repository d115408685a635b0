//go:build examples

package examples

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/risknet/risknet/internal/testkit/installed"
)

// dutiesAmount is the amount of each payment in testdata/duties.json, which examples/iso8583 reads too.
const dutiesAmount = 200_000

type dutiesCase struct {
	Name           string
	Answers        []*json.RawMessage // the last one is for a lowered amount; nil means no answer
	Failed, Passed int                // the authorized amount, by the result of any verification
	Settlement     string
}

func TestExamplesCarryOutEveryDuty(t *testing.T) {
	var cases []dutiesCase
	text, err := os.ReadFile("testdata/duties.json")
	must(t, err)
	must(t, json.Unmarshal(text, &cases))
	n := startNetwork(t)
	n.issueCertificates()
	n.nodes[1].HTTP = n.startMock("nodes/n2", answerDutiesCases(cases))
	for _, e := range []example{examples[0], examples[1], examples[3]} {
		for _, setting := range []string{"PAYER_VERIFICATION=failed", "PAYER_VERIFICATION=passed", "RISKNET_MODE=shadow"} {
			t.Run(e.name+" "+setting, func(t *testing.T) {
				installed.Require(t, e.requirements...)
				e.environment, e.nodes = []string{setting}, 1
				p := n.launch(t, e, e.commandLine(t, n))
				for i, c := range cases {
					if got, want := p.carryOut(t, i, c), c.outcome(setting); got != want {
						t.Errorf("%s: the payment %s, want: %s", c.Name, got, want)
					}
				}
			})
		}
	}
}

func (c dutiesCase) outcome(setting string) string {
	amount := c.Failed
	switch setting {
	case "PAYER_VERIFICATION=passed":
		amount = c.Passed
	case "RISKNET_MODE=shadow":
		amount, c.Settlement = dutiesAmount, ""
	}
	if amount == 0 {
		return "is declined"
	}
	return fmt.Sprintf("may proceed with %d fen, settlement %s", amount, cmp.Or(c.Settlement, "as usual"))
}

// answerDutiesCases takes the merchant number as the index of a case. goodMerchant gets the first.
func answerDutiesCases(cases []dutiesCase) http.HandlerFunc {
	merchant := regexp.MustCompile(`0103/(\d+)`)
	return answerChecks(func(w http.ResponseWriter, _ *http.Request, body string) {
		answers := cases[0].Answers
		if match := merchant.FindStringSubmatch(body); match != nil {
			index, _ := strconv.Atoi(match[1])
			answers = cases[index].Answers
		}
		answer := answers[len(answers)-1]
		if strings.Contains(body, strconv.Itoa(dutiesAmount)) {
			answer = answers[0]
		}
		if answer == nil {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		_, _ = w.Write(*answer)
	})
}

// carryOut returns what the program does with a case. It first waits until the library uses the node again.
func (p *program) carryOut(t *testing.T, index int, c dutiesCase) string {
	t.Helper()
	p.waitForVerdict(t, goodMerchant, "(allow, .*|"+ownVerdict+")")
	_, err := fmt.Fprintf(p.stdin, "D-%[1]d %[2]d 0103/%[1]d\n", index, dutiesAmount)
	must(t, err)
	for timeout := timeoutSignal(); ; {
		select {
		case line := <-p.lines:
			if outcome, ok := strings.CutPrefix(line, fmt.Sprintf("D-%d ", index)); ok && !strings.HasPrefix(outcome, "would get") {
				return outcome
			}
		case <-timeout:
			t.Fatalf("%s: the payment has no outcome", c.Name)
		}
	}
}
