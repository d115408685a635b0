package client

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
)

// Callers find these methods by type assertion, so nothing else would notice a renamed one.
var (
	_ i18n.Translated  = (*unansweredError)(nil)
	_ i18n.Translated  = (*SentBeforeError)(nil)
	_ i18n.Translated  = (*CallError)(nil)
	_ i18n.Translated  = (*RefusedError)(nil)
	_ i18n.Translated  = (*refusedRecord)(nil)
	_ i18n.Translated  = (*LifetimeError)(nil)
	_ i18n.Translated  = (*UnreadableLinesError)(nil)
	_ i18n.Translated  = (*invalidFieldError)(nil)
	_ i18n.Translated  = *new(placeholderHint)
	_ i18n.Translated  = (*AmbiguousTypeError)(nil)
	_ i18n.Translated  = (*ShrunkError)(nil)
	_ i18n.Translated  = (*NothingChangedError)(nil)
	_ problem.Fielded  = (*SentBeforeError)(nil)
	_ problem.Fielded  = (*CallError)(nil)
	_ problem.Fielded  = (*LifetimeError)(nil)
	_ problem.Fielded  = (*UnreadableLinesError)(nil)
	_ problem.Fielded  = (*invalidFieldError)(nil)
	_ problem.Fielded  = (*AmbiguousTypeError)(nil)
	_ problem.Fielded  = (*ShrunkError)(nil)
	_ problem.Fielded  = (*NothingChangedError)(nil)
	_ problem.Remote   = (*CallError)(nil)
	_ problem.Remote   = (*RefusedError)(nil)
	_ problem.Remote   = (*ShrunkError)(nil)
	_ problem.Remote   = (*NothingChangedError)(nil)
	_ apiv1.RawEncoder = (*rawBatch)(nil)
	_ apiv1.RawDecoder = (*rawAnswers)(nil)
)
