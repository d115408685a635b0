package explain

import (
	"cmp"
	"errors"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// harmError describes the harm that a command would do. The error is for the command line, and names flags. A
// draft has no flags, so it shows the warning instead.
type harmError struct {
	error
	warning Text
}

func (e *harmError) Unwrap() error { return e.error }

// addHarm adds a warning for the result of a Verify function, unless err is nil.
func (effect *Effect) addHarm(err error) {
	if harm, isHarm := errors.AsType[*harmError](err); isHarm {
		effect.Warnings = append(effect.Warnings, harm.warning)
	} else if err != nil {
		effect.Warnings = append(effect.Warnings, i18n.Textf("{harm unknown}%s", withoutField(err)))
	}
}

// addRefusal warns that the network would refuse the command, unless err is nil.
func (effect *Effect) addRefusal(err error) {
	if err != nil {
		effect.Warnings = append(effect.Warnings, i18n.Textf("{refusal expected}%s", withoutField(err)))
	}
}

// withoutField returns the text of an error without the field that it begins with. A draft has no fields.
func withoutField(err error) Text {
	english := problem.Fault(err)
	if refusal, isRefusal := errors.AsType[*risk.Error](err); isRefusal { // its text begins with its kind
		english = refusal.Field + ": " + refusal.Text
	}
	return pairText(english, cmp.Or(problem.Chinese(err), english))
}
