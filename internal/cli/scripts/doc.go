// Package scripts tests the program as its users run it, with the scripts in testdata.
package scripts
