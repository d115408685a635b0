package i18n

// Callers find these methods by type assertion, so nothing else would notice a renamed one.
var (
	_ Translated = *new(Key)
	_ Translated = *new(Text)
	_ Translated = *new(Counted)
)
