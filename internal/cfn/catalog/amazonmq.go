package catalog

import "time"

func init() {
	register(entries{
		"AWS::AmazonMQ::Broker": {
			Timeouts:    Timeouts{Create: time.Hour, Update: time.Hour, Delete: time.Hour},
			Credentials: []string{"Users"},
			Data:        Durable,
		},
	})
}
