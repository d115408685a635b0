package main

import "strings"

// renamedFieldError is an error whose text names another field than the error that it wraps.
type renamedFieldError struct {
	error
	text string
}

func (e renamedFieldError) Error() string { return e.text }

func (e renamedFieldError) Unwrap() error { return e.error }

// renameField replaces the field name at the start of each line of err. Code that several commands
// share cannot know which flag a value came from.
func renameField(err error, field, flag string) error {
	if err == nil {
		return nil
	}
	return renamedFieldError{err, strings.ReplaceAll("\n"+err.Error(), "\n"+field+": ", "\n"+flag+": ")[1:]}
}
