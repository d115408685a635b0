package listings

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk/listname"
)

// privateListRow is one import.
type privateListRow struct {
	*apiv1.OwnList
	Name, Kinds, Size string
	NamedList         string // empty if the import gives advice
	HasRetiredKey     bool
}

// privateListsPage shows the largest lists first, so that single entries cannot bury them.
func (h *Handlers) privateListsPage(pc *web.Page) error {
	lists, err := h.Node.OwnLists(pc.Context())
	if err != nil {
		return err
	}
	network, err := h.Node.Network(pc.Context())
	if err != nil {
		return err
	}
	var rows []privateListRow
	for _, list := range lists {
		row := newPrivateListRow(pc, list)
		row.HasRetiredKey = !slices.Contains(network.Epochs, list.Epoch)
		rows = append(rows, row)
	}
	slices.SortFunc(rows, func(a, b privateListRow) int {
		return cmp.Or(cmp.Compare(b.Entries, a.Entries), cmp.Compare(b.AtMs, a.AtMs))
	})
	table := web.NewTable(pc, "private-lists", rows)
	table.SelectFromOffset(web.RowsPerPage)
	return pc.Render(http.StatusOK, "privatelists.html", "Private lists", web.URL("private-lists", pc.URL.Query()), &table)
}

func newPrivateListRow(pc *web.Page, list *apiv1.OwnList) privateListRow {
	source := listname.Parse(list.Source)
	row := privateListRow{OwnList: list, Name: source.Name, Size: explain.FormatNumber(int(list.Entries)), NamedList: listname.InAdvice(list.Advice)}
	if listname.IsSingle(list.Source) {
		row.Name = pc.Translate("Single entry")
	}
	var kinds []string
	for _, kind := range source.Kinds {
		kinds = append(kinds, pc.SubjectLabel("", kind))
	}
	row.Kinds = strings.Join(kinds, pc.Translate("{cases}, "))
	return row
}
