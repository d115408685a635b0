package main

import (
	"strings"

	"github.com/risknet/risknet/internal/i18n"
)

// keywordKeys has the catalogue's keys for the values of one field, such as the states of a listing.
type keywordKeys []string

var (
	signingKeyStates = keywordKeys{
		"{key state}active", "{key state}retired",
	}
	listingStateNames = keywordKeys{
		"{listing state}active", "{listing state}pending_second", "{listing state}suspended", "{listing state}review_due",
		"{listing state}renewed", "{listing state}expired", "{listing state}withdrawn", "{listing state}lifted_error",
		"{listing state}undone",
	}
	permitStateNames = keywordKeys{
		"{permit state}granted", "{permit state}refused", "{permit state}revoked", "{permit state}expired",
	}
	warningDirections = keywordKeys{
		"{warning direction}received", "{warning direction}sent",
	}
	protectionActiveNames = keywordKeys{
		"{protection active}true", "{protection active}false",
	}
	closedDayStates = keywordKeys{
		"{day state}closed", "{day state}not closed", "{day state}entered", "{day state}not entered",
		"{day state}would be entered", "{day state}corrected", "{day state}would be corrected", "{day state}sealed again",
		"{day state}would be sealed again", "{day state}unchanged", "{day state}differs", "{day state}not compared",
	}
	progressLabelNames = keywordKeys{
		"{progress}records read", "{progress}changes found", "{progress}undo", "{progress}lift",
		"{progress}suspend", "{progress}resume", "{progress}leaves", "{progress}publish",
		"{progress}import", "{progress}check", "{progress}payments", "{progress}result",
		"{progress}action", "{progress}holds", "{progress}entries", "{progress}extend",
		"{progress}compare",
	}
)

// translate returns a value in the user's language. Other values, as of a newer node, stay as they are.
func (keys keywordKeys) translate(value string) string {
	for _, key := range keys {
		if i18n.KeyOf(key).English == value {
			return tr(key)
		}
	}
	return value
}

// plainLabel returns a value, with its translation beside it in a Chinese locale.
func (keys keywordKeys) plainLabel(value string) string {
	if translation := keys.translate(value); translation != value {
		return termBeside(value, translation)
	}
	return value
}

// label is like plainLabel, but in colour.
func (keys keywordKeys) label(value string) string {
	return colourize(value) + strings.TrimPrefix(keys.plainLabel(value), value)
}
