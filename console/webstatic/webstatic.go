// Package webstatic embeds the style sheet, the icon and the script of the console's pages.
package webstatic

import (
	"embed"
	"html/template"
)

// Files has console.css, icon.svg and live.js.
//
//go:embed console.css icon.svg live.js
var Files embed.FS

// InlineStyle returns the style sheet for a page that is shown before a sign-in, and so cannot link to it.
func InlineStyle() template.CSS {
	style, _ := Files.ReadFile("console.css") // it is embedded
	return template.CSS(style)                //nolint:gosec // our own file
}
