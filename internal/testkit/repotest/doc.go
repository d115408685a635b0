// Package repotest has the tests of the repository as a whole: the borders between packages, the
// module, and the links and names in the docs.
package repotest
