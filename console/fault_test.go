package console_test

import (
	"context"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
)

var (
	faultPattern   = regexp.MustCompile(`(?s)<div class="notice bad" role="alert">.*?</div>`)
	flagPattern    = regexp.MustCompile(`[^\w-]--[a-z][a-z-]*`)
	contextPattern = regexp.MustCompile(`\{([a-z ]+)\}`)
)

// wantNoFlagInFaults fails the test if an error on the page names a flag, which a browser cannot pass.
func wantNoFlagInFaults(t *testing.T, page string) {
	t.Helper()
	for _, fault := range faultPattern.FindAllString(page, -1) {
		if flagPattern.MatchString(fault) {
			t.Errorf("an error names a flag: %s", fault)
		}
	}
}

var catalogueContexts = sync.OnceValue(func() map[string]bool {
	entries, _ := i18n.Entries()
	contexts := map[string]bool{}
	for _, entry := range entries {
		contexts[entry.Context] = true
	}
	return contexts
})

// wantNoContext fails the test if the page shows the context of a text, as in {menu}Network.
func wantNoContext(t *testing.T, page string) {
	t.Helper()
	for _, match := range contextPattern.FindAllStringSubmatch(page, -1) {
		if catalogueContexts()[match[1]] {
			t.Errorf("the page shows the context %s", match[0])
		}
	}
}

// refusingInbox answers each change to an entry with a status.
type refusingInbox struct {
	*fakeNode
	answer *status.Status
}

func (n refusingInbox) HandleEntry(context.Context, *apiv1.HandleEntryRequest) (*apiv1.InboxEntry, error) {
	return nil, &client.CallError{Status: n.answer}
}

func TestRemedyOfNodeIsTheButton(t *testing.T) {
	const taken = "id: Li has taken the entry; "
	refusal := problem.Exists.Errorf(taken+"%s", problem.Remedy("override that with --anyway", "press “Do it anyway”"))
	withRemedy, err := status.New(codes.AlreadyExists, refusal.Error()).WithDetails(rpcerror.Detail(refusal))
	if err != nil {
		t.Fatal(err)
	}
	for language, button := range map[string]string{"en": "Do it anyway", "zh-CN": "仍要执行"} {
		t.Run(language, func(t *testing.T) {
			web := openConsole(t, refusingInbox{busyNode(time.Now()), withRemedy}, "inbox")
			web.get(200, "inbox?lang="+language)
			page := web.post(409, "inbox/e-1", "state", "taken", "by", "Wang")
			wantTexts(t, page, ">"+button+"</button>")
			if fault := faultPattern.FindString(page); !strings.Contains(fault, "press “") {
				t.Errorf("the error does not name the button: %s", fault)
			}
		})
	}
}
