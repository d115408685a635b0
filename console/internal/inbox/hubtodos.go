package inbox

import (
	"cmp"
	"context"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/network"
	"github.com/risknet/risknet/console/internal/signing"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/explain"
)

// maxDraftRows is how many drafts get their own row on the start page. The rest share one row.
// A draft is a command that is still collecting signatures.
const maxDraftRows = 2

// HubTodos holds the hub's tasks that do not come from the inbox.
type HubTodos struct {
	DownNodes  []network.NodeView // nodes that do not answer
	drafts     []signing.DraftRow // the first few drafts awaiting a signature
	draftCount int                // total number of drafts awaiting a signature
}

func (t *HubTodos) Count() int { return len(t.DownNodes) + t.draftCount }

// hubTodosOutsideInbox returns rows for the hub's tasks that are not inbox entries, and the number
// of those tasks. The tasks are drafts to sign and nodes that do not answer.
func (h *Handlers) hubTodosOutsideInbox(pc *web.Page) ([]web.Todo, int) {
	waitForStatus := h.network.StartReadingNodes(time.Minute)
	var todos HubTodos
	h.AddPendingDrafts(pc, &todos)
	status, _ := waitForStatus(StartPageMaxWait)
	todos.DownNodes = network.DownNodes(network.NewNodeViews(status.GetRows(), pc.Now()))
	h.network.Outages.Annotate(todos.DownNodes)
	return MostUrgentRows(HubTodoRows(pc, &todos)), todos.Count()
}

// AddPendingDrafts adds the drafts awaiting a signature to todos. It adds nothing if the user's
// profile has no signing key.
func (h *Handlers) AddPendingDrafts(pc *web.Page, todos *HubTodos) {
	if drafts, err := h.signing.ReadDrafts(pc, maxDraftRows); err == nil {
		todos.drafts = drafts.Rows
		todos.draftCount = drafts.TotalRows
	}
}

// restartPeriod is the time allowed for a restart. For a shorter outage, the page says that the
// node may be restarting.
const restartPeriod = 2 * time.Minute

// HubTodoRows returns the start page rows for todos.
func HubTodoRows(pc *web.Page, todos *HubTodos) (rows []TodoRow) {
	if down := todos.DownNodes; len(down) > 0 {
		row := web.Todo{
			Kind:       pc.Translate("Node"),
			DueText:    pc.Translate("now"),
			Link:       pc.AbsoluteURL("network"),
			ButtonText: pc.WithCount(viewButton, 0),
			Details:    []string{down[0].Name, pc.Translate("Contact the node's operator")},
		}
		// 0 means that the outage was only just noticed.
		if since := down[0].DownSinceMS; since == 0 || pc.Now().Sub(time.UnixMilli(since)) < restartPeriod {
			row.Details[1] = pc.Translate("The node may be restarting")
		}
		if since := network.DownSinceText(pc.Locale, &down[0]); since != "" {
			row.Details = slices.Insert(row.Details, 1, since)
		}
		row.Text = pc.Translate("The node of %s is not responding", down[0].Institution)
		if len(down) > 1 {
			row.Text = pc.Translate("%s nodes are not responding, including a node of %s", explain.FormatNumber(len(down)),
				down[0].Institution)
		}
		rows = append(rows, TodoRow{Todo: row})
	}
	draftTodo := web.Todo{
		Kind:       pc.Translate("Second signature"),
		Link:       pc.AbsoluteURL("drafts"),
		ButtonText: pc.Translate("Review"),
	}
	for _, d := range todos.drafts {
		row := draftTodo
		row.Text = cmp.Or(web.Capitalize(d.Summary), pc.Translate("Unreadable command"))
		row.DueMS = d.ExpiresMS
		row.Link = pc.AbsoluteURL("drafts/" + d.ID)
		if d.Author != "" {
			row.Details = []string{pc.Translate("on behalf of %s", d.Author)}
		}
		rows = append(rows, TodoRow{row, d.ExpiresMS, 0})
	}
	if otherDrafts := todos.draftCount - len(todos.drafts); otherDrafts > 0 {
		draftTodo.Text = pc.WithCount(web.Phrase("%d more commands awaiting a signature"), otherDrafts)
		draftTodo.DueMS = todos.drafts[len(todos.drafts)-1].ExpiresMS
		draftTodo.ButtonText = pc.Translate("All")
		rows = append(rows, TodoRow{draftTodo, draftTodo.DueMS, 1})
	}
	return rows
}

// AddMissedDeadlines fills in the deadline of inbox entries about overdue complaints. The inbox
// omits past deadlines, so they are fetched from the complaints.
func (h *Handlers) AddMissedDeadlines(ctx context.Context, entries []*apiv1.InboxEntry) {
	requestCount := 0
	for i, e := range entries {
		if e.What != "complaint_late" || e.DueMs != 0 || requestCount == maxRowsPerKind {
			continue
		}
		requestCount++
		// Without the deadline, the entry is still useful.
		if complaint, err := h.Node.Complaint(ctx, e.Complaint, 0); err == nil && complaint != nil {
			entries[i] = proto.CloneOf(e)
			entries[i].DueMs = complaint.DueMs
		}
	}
}

// StartPageMaxWait is how long the page waits for the ledger and the nodes. If they take
// longer, the page shows partial data and reloads.
const StartPageMaxWait = 150 * time.Millisecond
