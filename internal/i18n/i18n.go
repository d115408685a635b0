// Package i18n translates texts for people into Chinese. The code has whole English sentences, and these
// are the keys of the catalogue. The catalogue consists of the gettext PO files in the folder zh_CN. It is
// read when the first translation is needed.
package i18n

import (
	"embed"
	"fmt"
	"io/fs"
	"sync"
)

//go:embed zh_CN/*.po
var files embed.FS

// Key identifies a text. Context tells apart texts that are equal in English, but not in Chinese. It is
// usually empty.
type Key struct{ Context, English string }

// Entry is a text with its translation.
type Entry struct {
	Key
	Chinese string // empty if there is no translation yet
	Place   string // file and line, for errors
}

// Entries returns the whole catalogue.
func Entries() ([]Entry, error) {
	names, err := fs.Glob(files, "zh_CN/*.po")
	var all []Entry
	for _, name := range names {
		text, err := files.ReadFile(name)
		if err != nil {
			return nil, err
		}
		entries, err := parsePO(name, string(text))
		if err != nil {
			return nil, err
		}
		all = append(all, entries...)
	}
	return all, err
}

var catalogue = sync.OnceValue(func() map[Key]string {
	entries, err := Entries()
	if err != nil {
		panic(fmt.Sprint("i18n: ", err)) // the files are part of the program, and a test reads them
	}
	translations := make(map[Key]string, len(entries))
	for _, entry := range entries {
		translations[entry.Key] = entry.Chinese
	}
	return translations
})

// IsTranslated reports whether the catalogue has the text.
func (k Key) IsTranslated() bool { return catalogue()[k] != "" }

// Chinese returns the translation of a text. It returns the English text if the catalogue has none.
func (k Key) Chinese() string {
	if chinese := catalogue()[k]; chinese != "" {
		return chinese
	}
	if OnMissing != nil {
		OnMissing(k)
	}
	return k.English
}

// OnMissing is set by tests, to learn of each text that is wanted in Chinese, but is not in the catalogue.
var OnMissing func(Key)
