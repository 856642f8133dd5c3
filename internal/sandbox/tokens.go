package sandbox

import (
	"bytes"
	"net/http"
)

// A tokenUse holds the request and response of the first successful create that used a client
// token, so that a retry can get the same response.
type tokenUse struct {
	input []byte
	out   *answer
}

// forwardIdempotent forwards an EC2 create to the upstream emulator. Moto ignores client tokens, so
// if a token is repeated, forwardIdempotent replays the first response itself, or rejects the
// request if its parameters differ. See
// https://docs.aws.amazon.com/ec2/latest/devguide/ec2-api-idempotency.html
func (s *Sandbox) forwardIdempotent(w http.ResponseWriter, c *call) {
	token := c.form.Get("ClientToken")
	s.mu.Lock()
	first, known := s.tokens[token]
	s.mu.Unlock()
	switch {
	case !known:
		first = tokenUse{c.body, newAnswer()}
		s.forward(first.out, c)
		if token != "" && first.out.status == http.StatusOK {
			s.edit(func() { s.tokens[token] = first })
		}
	case !bytes.Equal(first.input, c.body):
		refuse(w, c, http.StatusBadRequest, "IdempotentParameterMismatch", "The client token was used with other parameters.")
		return
	}
	first.out.send(w)
}
