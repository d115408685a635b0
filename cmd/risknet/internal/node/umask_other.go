//go:build !unix

package node

func setPrivateUmask() {} // these systems have no umask, and cannot run a node
