package main

import (
	"bytes"
	_ "embed"
	"text/template"

	"github.com/risknet/risknet/explain"
)

//go:embed page.tmpl
var pageTemplate string

func (r results) page() ([]byte, error) {
	functions := template.FuncMap{"n": explain.FormatNumber[int], "generatorFlags": func() string { return generatorFlags }}
	var page bytes.Buffer
	err := template.Must(template.New("page").Funcs(functions).Parse(pageTemplate)).Execute(&page, r)
	return page.Bytes(), err
}

// Good returns the number of payments that were no fraud.
func (r run) Good() int { return r.Payments - r.Frauds }

// Comparison counts the runs in which sharing has stopped more frauds, and more good payments.
func (r results) Comparison() (more tally) {
	for _, run := range r.Runs {
		shared, alone := run.ByPolicy["default"], run.ByPolicy["default_unshared"]
		if shared.Caught > alone.Caught {
			more.Caught++
		}
		if shared.Stopped > alone.Stopped {
			more.Stopped++
		}
	}
	return more
}
