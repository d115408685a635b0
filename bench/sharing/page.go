package main

import (
	"bytes"
	_ "embed"
	"fmt"
	"slices"
	"text/template"

	"github.com/risknet/risknet/jobs/explain"
)

//go:embed page.tmpl
var pageTemplate string

func (r results) page() ([]byte, error) {
	functions := template.FuncMap{
		"n":       explain.FormatNumber[int],
		"share":   func(s share) string { return fmt.Sprintf("%s (%.2f%%)", explain.FormatNumber(s.Stopped), s.percent()) },
		"sets":    func() []publicSet { return publicSets },
		"percent": func(part, all int) string { return fmt.Sprintf("%.1f%%", 100*float64(part)/float64(all)) },
	}
	var page bytes.Buffer
	err := template.Must(template.New("page").Funcs(functions).Parse(pageTemplate)).Execute(&page, r)
	return page.Bytes(), err
}

// Public returns the runs on the public sets.
func (r results) Public() []run {
	return slices.DeleteFunc(slices.Clone(r.Runs), func(r run) bool { return r.Name == handbook })
}

// Simulated returns the runs on the Handbook's payments.
func (r results) Simulated() []run { return r.Runs[len(r.Public()):] }

// Run returns the run on a set with certain flags.
func (r results) Run(name, flags string) run {
	return r.Runs[slices.IndexFunc(r.Runs, func(r run) bool { return r.Name == name && r.Flags == flags })]
}
