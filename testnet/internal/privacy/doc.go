// Package privacy tests that personal numbers and erased texts stay out of a network's files and errors.
package privacy
