package provider

import "errors"

// ErrUnconfirmed means that a search found the resource, but that AWS withholds its ID until someone confirms it.
// Until then it cannot be deleted either.
var ErrUnconfirmed = errors.New("AWS does not return its ID until it is confirmed")
