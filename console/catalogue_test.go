package console

import (
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/payments"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/jobs/fields"
	"github.com/risknet/risknet/risk"
)

// laterTextPatterns match texts that the code keeps in English and translates later. Package i18n
// tests the texts that are translated in place.
var laterTextPatterns = []*regexp.Regexp{
	regexp.MustCompile(`(?:Label: +|Title: +|\t\{"[a-z/]+", )"([^"]+)"`),
	regexp.MustCompile(`errors\.New\("([a-z]+: [^"]+)"`),
	regexp.MustCompile(`"[a-z]+\.html",\s+"([^"]+)"`), // titles of pages
}

func laterTextsOfSource(t *testing.T) (texts []string) {
	t.Helper()
	sources, _ := fs.Glob(os.DirFS("."), "internal/*/*.go")
	if len(sources) == 0 {
		t.Fatal("found no source files")
	}
	for _, name := range sources {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		source, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, pattern := range laterTextPatterns {
			for _, match := range pattern.FindAllSubmatch(source, -1) {
				texts = append(texts, string(match[1]))
			}
		}
	}
	return texts
}

func TestTextsThatAreTranslatedLaterAreInTheCatalogue(t *testing.T) {
	texts := laterTextsOfSource(t)
	texts = slices.Concat(texts, tableLabels(fields.Hold), tableLabels(fields.Warning))
	texts = slices.Concat(texts, formLabels(fields.HoldRequestForm), formLabels(fields.WarningRequestForm), formLabels(fields.AcceptanceForm))
	for _, area := range append(New(nodeWithoutProfile{}, "", "").areas, web.Area{Labels: web.CommonLabels}) {
		for _, labels := range area.Labels {
			texts = slices.AppendSeq(texts, maps.Values(labels))
		}
	}
	texts = slices.AppendSeq(texts, maps.Values(web.SearchHints))
	slices.Sort(texts)
	for _, text := range slices.Compact(texts) {
		if !i18n.KeyOf(text).IsTranslated() {
			t.Errorf("%q is missing in the catalogue", text)
		}
	}
}

func TestEachProtocolTermIsTranslated(t *testing.T) {
	var words []string
	for a := risk.Allow; a.Valid(); a++ {
		words = append(words, a.String())
	}
	for s := risk.StageApplied; s <= risk.StageExited; s++ {
		words = append(words, s.String())
	}
	for _, f := range append(payments.PaymentForm(), payments.DecisionFilterForm()...) {
		words = append(words, f.Terms...)
	}
	for _, word := range words {
		if web.ProtocolTermsInChinese[word] == "" {
			t.Errorf("%q is missing", word)
		}
	}
	// A form for an identifier offers these roles, such as payee.
	for _, role := range web.AllSubjectOptions.Roles {
		if name := (web.Locale{Chinese: true}).SubjectLabel(role, ""); name == "" || name == role {
			t.Errorf("role %s is called %q", role, name)
		}
	}
}

// An auditor can ask how a check would have been answered in the past. The answer is unknown if a
// listing's contents have since been lost. The page must then explain the cause of the loss.
func TestReasonsForUnknownPastAnswersAreTranslated(t *testing.T) {
	for _, loss := range []audit.LossCause{audit.LossByLift, audit.LossByUndo, audit.LossByRestore, audit.LossByErasure, audit.LossByRevision, audit.LossUnexplained} {
		if !i18n.KeyOf(loss.Sentence()).IsTranslated() {
			t.Errorf("%q is missing", loss.Sentence())
		}
	}
	if !i18n.KeyOf(audit.UnidentifiedFormat).IsTranslated() {
		t.Errorf("%q is missing", audit.UnidentifiedFormat)
	}
}

type nodeWithoutProfile struct{ Node }

func (nodeWithoutProfile) Profile() *client.Profile { return &client.Profile{} }

func tableLabels[M any](table fields.Table[M]) (labels []string) {
	for _, field := range table {
		if field.English != "" {
			labels = append(labels, field.English)
		}
	}
	return labels
}

func formLabels[M any](form fields.Form[M]) (labels []string) {
	for _, input := range form {
		if input.EnglishLabel != "" {
			labels = append(labels, input.EnglishLabel)
		}
	}
	return labels
}
