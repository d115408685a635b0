package audit

import "github.com/risknet/risknet/internal/i18n"

// Callers find these methods by type assertion, so nothing else would notice a renamed one.
var (
	_ i18n.Translated = (*ChangedError)(nil)
	_ i18n.Translated = (*ShorterError)(nil)
	_ i18n.Translated = (*Finding)(nil)
	_ i18n.Translated = (*SavedStateError)(nil)
	_ i18n.Translated = *new(Alarm)
	_ i18n.Translated = (*BadLeaf)(nil)
	_ i18n.Translated = (*BadTile)(nil)
	_ i18n.Translated = (*UnknownAnswerError)(nil)
	_ i18n.Translated = (*unreachableError)(nil)
	_ i18n.Translated = (*BadRecord)(nil)
)
