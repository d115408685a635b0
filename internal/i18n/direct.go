package i18n

import (
	"fmt"
	"io/fs"
	"strings"
	"sync"
)

// Preload reads the catalogue, so that no later call has to wait for that.
func Preload() { catalogue() }

// Chinese returns the translation of a text or a format. It does not allocate.
func Chinese(english string) string { return KeyOf(english).Chinese() }

// Fill returns the translation of a format with one %s, and puts the Chinese text there. It allocates
// only its result.
func Fill(format, chinese string) string { return strings.Replace(Chinese(format), "%s", chinese, 1) }

// Both formats a text in English and in Chinese, for a message that carries both. Unlike [Textf], it
// allocates no more than [fmt.Sprintf] does, and it does not translate the arguments.
func Both(format string, args ...any) (english, chinese string) {
	key := KeyOf(format)
	if len(args) == 0 {
		return key.English, key.Chinese()
	}
	return fmt.Sprintf(key.English, args...), fmt.Sprintf(key.Chinese(), args...)
}

const labelsFile = "zh_CN/labels.po"

var labels = sync.OnceValue(func() map[Key]string {
	// The file is part of the program, and a test finds any label that cannot be read from it.
	text, _ := fs.ReadFile(files, labelsFile)
	entries, _ := parsePO(labelsFile, string(text))
	translations := make(map[Key]string, len(entries))
	for _, entry := range entries {
		translations[entry.Key] = entry.Chinese
	}
	return translations
})

// Label returns a label in both languages. It reads only the small file labels.po, so it may be called
// while a program starts. It is for exported variables of releases that have a field for the Chinese.
func Label(label string) (english, chinese string) {
	key := KeyOf(label)
	return key.English, labels()[key]
}
