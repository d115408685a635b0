// Package effects describes what an import does to an institution's listings.
package effects

// Import collects the effects of one import. Read it after the import has returned.
type Import struct {
	// Terminations lists the IDs of the terminations that a sync kept, although the file lacks their merchants.
	Terminations []string
}
