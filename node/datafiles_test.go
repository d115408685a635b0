package node

// DeclaresFile reports whether a file of the data directory is declared. It is for package node_test.
func (n *Node) DeclaresFile(name string) bool { return n.features.isDeclared(name) }
