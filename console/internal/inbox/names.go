package inbox

import (
	"cmp"
	"io"
	"maps"
	"slices"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/risk"
)

func (h *Handlers) namesPage(pc *web.Page) error { return h.showNames(pc, nil) }

type namesView struct {
	Confirmation string
	Fields       []web.Field
	Error        *web.ErrorView
}

func (h *Handlers) showNames(pc *web.Page, formErr error) error { return renderNames(pc, "", formErr) }

func renderNames(pc *web.Page, confirmation string, formErr error) error {
	page := namesView{confirmation, pc.Filled(web.ColumnsField, web.SheetField), pc.ExplainError(formErr)}
	return pc.Render(web.StatusOf(formErr), "names.html", "Show our merchant numbers", "", page)
}

// loadNames makes the session remember the merchants of a file. No node learns of them.
func (h *Handlers) loadNames(pc *web.Page) error {
	node, err := h.Client()
	if err != nil {
		return err
	}
	rows, err := pc.OpenTable(func(in io.Reader, options client.RowOptions) (*client.RowReader, error) {
		options.Format = client.FormatValues
		return client.SubjectRows(in, risk.KindMerchant, options)
	})
	if err != nil {
		return err
	}
	var firstFault error
	unreadable := 0
	identifiers, err := node.ReadIdentifiers(pc.Context(), risk.KindMerchant, rows, false, func(line int, err error) {
		unreadable++
		firstFault = cmp.Or(firstFault, web.Errorf("{console}line %d: %w", line, err))
	})
	if err != nil || len(identifiers) == 0 {
		return cmp.Or(firstFault, err, web.ErrNoFile)
	}
	if err := pc.CountUpload(); err != nil {
		return err
	}
	h.Identifiers.Add(identifiers)
	distinct := slices.Compact(slices.Sorted(maps.Values(identifiers)))
	confirmation := pc.Translate("Merchant numbers now shown: %d. Lines skipped: %d.", len(distinct), unreadable)
	return renderNames(pc, confirmation, firstFault)
}
