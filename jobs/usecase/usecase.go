// Package usecase has the jobs that change something and that several front ends offer.
//
// Each job has a request, which is a plain value. A front end fills it from flags, a form, JSON or a
// proposal. Its method Plan changes nothing: it runs the guards, and says what would happen. The plan's
// method Apply does it.
//
// A job prints nothing, asks nobody, and holds no whole file in memory. It takes the node as an interface
// with the methods that it calls, because the console offers no more than that.
package usecase

import (
	"context"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
)

// Caveats is the part of each plan that a front end must act on before it applies the plan.
type Caveats struct {
	Warnings Warnings
	// NeedsConfirmation is set if a person who is present should agree first. Scripts and programs are not asked.
	NeedsConfirmation bool
	// NeedsSecondPerson is set if the desk lets nobody apply the plan alone.
	NeedsSecondPerson bool
}

// WarningKind names a warning for code and tests. Each job declares its own kinds.
type WarningKind string

// Warning is something that the user should know, but that does not stop the job. It is a clause without
// a full stop, as errors are.
type Warning struct {
	Kind   WarningKind
	Text   i18n.Text
	Remedy *problem.Advice // nil unless the front ends word the remedy differently
}

// ForCommandLine returns the warning with the remedy that names flags.
func (w Warning) ForCommandLine() i18n.Text {
	if w.Remedy == nil {
		return w.Text
	}
	return i18n.Textf("%s; %s", w.Text, *w.Remedy)
}

// ForConsole returns the warning with the remedy that names the fields of a form.
func (w Warning) ForConsole() i18n.Text {
	if w.Remedy == nil {
		return w.Text
	}
	return i18n.Textf("%s; %s", w.Text, w.Remedy.InConsole())
}

// Warnings are in the order in which they are shown.
type Warnings []Warning

// Has reports whether one of the warnings has the kind.
func (w Warnings) Has(kind WarningKind) bool {
	return slices.ContainsFunc(w, func(warning Warning) bool { return warning.Kind == kind })
}

func (w *Warnings) add(kind WarningKind, text i18n.Text) {
	*w = append(*w, Warning{Kind: kind, Text: text})
}

func (w *Warnings) addWithRemedy(kind WarningKind, text i18n.Text, remedy problem.Advice) {
	*w = append(*w, Warning{Kind: kind, Text: text, Remedy: &remedy})
}

// CauseText returns an error as the argument of a warning or a note, so that it appears in their language.
func CauseText(err error) i18n.Text {
	return i18n.Pair("%s", "%[2]s", err.Error(), problem.ChineseAlone(err))
}

// networkReader tells which protocol is in force.
type networkReader interface {
	Network(ctx context.Context) (*apiv1.NetworkResponse, error)
}
