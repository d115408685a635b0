package usecase

import "github.com/risknet/risknet/internal/i18n"

// Callers find these methods by type assertion, so nothing else would notice a renamed one.
var _ i18n.Translated = *new(RejectError)
