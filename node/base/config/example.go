package config

import _ "embed"

// Example is a valid configuration file that documents every key. Keys without a default have
// placeholder values.
//
//go:embed example.yaml
var Example string
