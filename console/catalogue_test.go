package console

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/risknet/risknet/audit"
	"github.com/risknet/risknet/risk"
)

var (
	templateTextPattern = regexp.MustCompile(`\bt "([^"]+)"`)
	codeTextPattern     = regexp.MustCompile(`(?:\.translate\(|Label: |Title: |\t\{"[a-z/]+", )"([^"]+)"`)
	codeErrorPattern    = regexp.MustCompile(`errors\.New\("([a-z]+: [^"]+)"`) // errors of the console
	pageTitlePattern    = regexp.MustCompile(`"[a-z]+\.html", "([^"]+)"`)
)

// usedTexts returns every text of the pages that needs a translation.
func usedTexts(t *testing.T) (texts []string) {
	t.Helper()
	collect := func(file []byte, err error, patterns ...*regexp.Regexp) {
		if err != nil {
			t.Fatal(err)
		}
		for _, pattern := range patterns {
			for _, match := range pattern.FindAllSubmatch(file, -1) {
				texts = append(texts, string(match[1]))
			}
		}
	}
	pages, _ := fs.Glob(embeddedFiles, "templates/*.html")
	for _, name := range pages {
		file, err := embeddedFiles.ReadFile(name)
		collect(file, err, templateTextPattern)
	}
	sources, _ := fs.Glob(os.DirFS("."), "*.go")
	for _, name := range sources {
		if !strings.HasSuffix(name, "_test.go") && !strings.HasPrefix(name, "catalogue") {
			file, err := os.ReadFile(name)
			collect(file, err, codeTextPattern, codeErrorPattern, pageTitlePattern)
		}
	}
	texts = slices.AppendSeq(texts, maps.Keys(mergeMaps(tableLabels...)))
	slices.Sort(texts)
	return slices.Compact(texts)
}

func TestEachTextIsTranslated(t *testing.T) {
	texts := usedTexts(t)
	for _, text := range texts {
		if pageTextsInChinese[text] == "" {
			t.Errorf("%q is missing in the catalogue", text)
		}
	}
	for text := range pageTextsInChinese {
		if !slices.Contains(texts, text) {
			t.Errorf("%q is in the catalogue, and no page uses it", text)
		}
	}
}

// If a text had two translations, one would replace the other on all pages.
func TestNoTextHasTwoTranslations(t *testing.T) {
	seen := map[string]bool{}
	for _, part := range []map[string]string{sharedTextsInChinese, riskInChinese, hubInChinese, auditInChinese, inboxInChinese, permitsInChinese, partnersInChinese} {
		for text := range part {
			if seen[text] {
				t.Errorf("%q is in two catalogues", text)
			}
			seen[text] = true
		}
	}
	for _, part := range tableLabels {
		for text, chinese := range part {
			if pageTextsInChinese[text] != chinese {
				t.Errorf("the translation of %q is %q in package fields, and %q in the catalogue", text, chinese, pageTextsInChinese[text])
			}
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
	for _, f := range append(paymentForm(), decisionFilterForm()...) {
		words = append(words, f.Terms...)
	}
	for _, word := range words {
		if protocolTermsInChinese[word] == "" {
			t.Errorf("%q is missing", word)
		}
	}
	// A form for an identifier offers these roles, such as payee.
	for _, role := range allSubjectOptions.Roles {
		if name := (locale{chinese: true}).subjectLabel(role, ""); name == "" || name == role {
			t.Errorf("role %s is called %q", role, name)
		}
	}
}

// An auditor can ask how a check would have been answered in the past. The answer is unknown if a
// listing's contents have since been lost. The page must then explain the cause of the loss.
func TestReasonsForUnknownPastAnswersAreTranslated(t *testing.T) {
	for _, loss := range []audit.LossCause{audit.LossByLift, audit.LossByUndo, audit.LossByRestore, audit.LossByErasure, audit.LossByRevision, audit.LossUnexplained} {
		if auditPhrasesInChinese[loss.Sentence()] == "" {
			t.Errorf("%q is missing", loss.Sentence())
		}
	}
	if auditPhrasesInChinese[audit.UnidentifiedFormat] == "" {
		t.Errorf("%q is missing", audit.UnidentifiedFormat)
	}
}

// Errors of package client recommend the flag --column. The page replaces the flag by the name of
// the form field "Columns".
func TestColumnFlagIsReplacedByNameOfField(t *testing.T) {
	for text, want := range map[string]string{
		"没有金额列，请用 --column 列名=amount 指定":                            "没有金额列，请在“列对应关系”中指定",
		"请用 --column 指定该列":                                          "请在“列对应关系”中指定该列",
		"请使用 --column 'my date=until'":                              "请在“列对应关系”中填写 my date=until",
		"请用 --column 'x=amount' 指定，或删除该列":                           "请在“列对应关系”中填写 x=amount，或删除该列",
		"请用 --column 'x=payer.ip' 或 --column 'x=payee.ip' 指明，均不是则用": "请在“列对应关系”中填写 x=payer.ip 或在“列对应关系”中填写 x=payee.ip，均不是则用",
	} {
		if got := (locale{chinese: true}).replaceFlags(text); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestFormErrorsOnChinesePagesAreOnlyInChinese(t *testing.T) {
	l := locale{chinese: true}
	if got := l.explainError(errors.Join(errNoReason, errNoOrderAmount)); *got != (errorView{Text: "请选择原因；请核实并填写订单总金额"}) {
		t.Errorf("the page shows two errors of the console as %q", got)
	}
	if got := l.explainError(errors.Join(errNoReason, errors.New("disk full"))); got.Text != "reason: is missing; choose one\ndisk full" {
		t.Errorf("the page hides an error that does not come from the console: %q", got)
	}
}
