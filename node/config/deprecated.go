package config

// This file keeps the names of earlier releases working.

// Deprecated: Use [Words.Contains].
func (c *Words) Known(field, word string) bool { return c.Contains(field, word) }
