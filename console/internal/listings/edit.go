package listings

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	apilisting "github.com/risknet/risknet/api/listing"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/mask"
)

// The fields that the page "Edit a listing" offers.
var (
	editedChoices = []string{"expires", "level", "tier", "advice"}
	editedTexts   = []string{"note", "note_zh", "reference"}
)

// listingField returns the form's field for a name of [client.ListingFields].
func listingField(l web.Locale, name string) web.Field {
	mainFields, otherFields := reportForm(l, time.Time{})
	fields := slices.Concat(mainFields, otherFields, []web.Field{
		{Name: "note_zh", Label: "Note in Chinese"}, {Name: "purposes", Label: "Purposes"},
		{Name: "phases", Label: "Phase"}, {Name: "evidence", Label: "Documents"},
	})
	return fields[slices.IndexFunc(fields, func(f web.Field) bool { return f.Name == name })]
}

// describeChanges returns each field before and after, or for a file, the number of its changes.
func describeChanges(l web.Locale, changes []client.FieldChange) (facts []web.Option) {
	for _, change := range changes {
		field := listingField(l, change.Field)
		show := func(value string) string { return cmp.Or(l.ValueText(field, value), l.Translate("(empty)")) }
		text := show(change.Before) + " → " + show(change.After)
		if change.Before == change.After {
			text = l.Translate("Existing listings in which it changes: %d", change.Listings)
		}
		facts = append(facts, web.Option{Text: l.Translate(field.Label), Value: text})
	}
	return facts
}

// fillFromOwnListing starts a report, or a termination, from our current one about the subject in the URL.
func (h *Handlers) fillFromOwnListing(pc *web.Page, values url.Values, isTermination bool) error {
	subject, _ := web.ParseSubject(pc.URL.Query().Get("subject"))
	if subject == nil {
		return nil
	}
	found, err := h.Node.ListingsOf(pc.Context(), subject.Kind, subject.Tokens)
	i := slices.IndexFunc(found, func(l *apiv1.Listing) bool {
		return h.isOursAndCurrent(l) && l.Origin == risk.OriginOwn.String() && apilisting.IsTermination(l) == isTermination
	})
	if i < 0 {
		return err
	}
	present := client.ListingFields(found[i])
	present["note"] = cmp.Or(present["note"], present["note_zh"])
	if list, _ := risk.ParseList(found[i].List); present["advice"] == client.DefaultAdvice(list, risk.Level(found[i].Level)).String() {
		delete(present, "advice") // so that it follows the level
	}
	for name, value := range present {
		values.Set(name, value)
	}
	return nil
}

func (h *Handlers) editPage(pc *web.Page) error { return h.showEdit(pc, nil) }

func (h *Handlers) showEdit(pc *web.Page, formErr error) error {
	listing, err := h.listingFromURL(pc)
	if err != nil {
		return err
	}
	present := client.ListingFields(listing)
	pc.StartEdit(present)
	page := &web.ConfirmView{Title: "Edit a listing", ButtonText: pc.Translate("Preview"), BackURL: ListingURL(listing)}
	page.Texts = []string{
		pc.Translate("%s, listing %s: %s.", pc.SubjectLabel("", listing.Kind), listing.Id, pc.RiskTypeName(listing.Code)),
		pc.Translate("If the listing comes from a file, change its row too. Otherwise the next upload reverts your change."),
	}
	for _, name := range slices.Concat(editedChoices, editedTexts) {
		field := listingField(pc.Locale, name)
		field.Value = present[name]
		page.Fields = append(page.Fields, field)
	}
	return pc.ShowConfirm(page, formErr)
}

func isExtension(pc *web.Page) bool { return strings.HasSuffix(pc.URL.Path, "/extend") }

// readEdit plans the edit or the extension that the form asks for.
func (h *Handlers) readEdit(pc *web.Page) (*usecase.EditListingPlan, *apiv1.Listing, error) {
	listing, err := h.listingFromURL(pc)
	if err != nil {
		return nil, nil, err
	}
	present := client.ListingFields(listing)
	if err := pc.VerifyUnchanged(present); err != nil {
		return nil, nil, err
	}
	request := usecase.EditListing{Listing: listing, Values: map[string]string{}, OnlyExtends: isExtension(pc)}
	subject, _ := web.ParseSubject(listingSubject(listing))
	for _, name := range slices.Concat(editedChoices, editedTexts) {
		if value := pc.PostForm.Get(name); pc.PostForm.Has(name) && value != present[name] {
			request.Values[name] = mask.Identifiers(value, h.Identifiers.Lookup(subject))
		}
	}
	if request.OnlyExtends {
		if _, err := web.EndOfDay(pc.PostForm.Get("until")); err != nil {
			return nil, nil, err
		}
		request.Values = map[string]string{"expires": max(pc.PostForm.Get("until"), present["expires"])} // the plan refuses the present day
	}
	edit, err := request.Plan(pc.Context(), h.Node)
	return edit, listing, err
}

// planEdit keeps only the changed fields, because the desk masks more in a text than a listing does.
func (h *Handlers) planEdit(pc *web.Page) (*web.Plan, error) {
	edit, listing, err := h.readEdit(pc)
	if err != nil {
		return nil, err
	}
	plan, err := planOfListing(pc, listing)
	plan.Facts = append(plan.Facts, describeChanges(pc.Locale, edit.Changes)...)
	plan.Lines = pc.WarningLines(edit.Warnings)
	for _, change := range edit.Changes {
		switch {
		case isExtension(pc):
			plan.Fields = []string{"until"}
		case slices.Contains(editedChoices, change.Field):
			plan.Fields = append(plan.Fields, change.Field)
		case slices.Contains(editedTexts, change.Field):
			plan.Notes = append(plan.Notes, change.Field)
		}
	}
	return plan, err
}

func (h *Handlers) confirmEdit(pc *web.Page) (*web.Confirmation, error) {
	plan, err := h.planEdit(pc)
	return &web.Confirmation{Plan: plan, Title: "Edit a listing", ButtonText: pc.Translate("Change the listing"), BackURL: "listings/" + pc.PathValue("id")}, err
}

func (h *Handlers) editListing(pc *web.Page) error {
	edit, listing, err := h.readEdit(pc)
	if err != nil {
		return err
	}
	author, err := pc.Author()
	if err != nil {
		return err
	}
	leaves, err := edit.Apply(pc.Context(), author)
	if err != nil {
		return err
	}
	query := url.Values{"subject": {listingSubject(listing)}}
	if edit.CanUndo {
		query.Set("edited", fmt.Sprintf("%d-%d", leaves.From, leaves.To))
	}
	return pc.Redirect(web.URL("listings/"+listing.Id, query))
}
