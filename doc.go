// Package risknet is the root of risknet, a node that shares a payment blacklist between
// institutions. All code is in the subdirectories.
//
// README.md is for operators, and DESIGN.md is for developers. internal/testkit/repotest enforces the
// borders between packages that DESIGN.md states.
//
// This package is kept working, but is not meant for new programs. They use ask, client and api/v1,
// and the types that those three expose.
package risknet
