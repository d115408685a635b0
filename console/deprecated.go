package console

// This file keeps the names of earlier releases working.

// Deprecated: Use [Console.SetUserName].
func (c *Console) PersonIs(name string) { c.SetUserName(name) }

// Deprecated: Use [Console.SetProfilePath].
func (c *Console) ProfileIs(file string) { c.SetProfilePath(file) }
