//go:build !unix

package main

func setPrivateUmask() {} // these systems have no umask, and cannot run a node
