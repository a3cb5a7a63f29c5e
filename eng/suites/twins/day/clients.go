package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync/atomic"

	clientv3 "go.etcd.io/etcd/client/v3"
)

type event struct {
	Kv struct {
		Version int64 `json:",string"`
		Value   []byte
	}
}

type nextEvents func() ([]event, error)

type client interface {
	put(ctx context.Context, key string) error
	list(ctx context.Context, prefix string, count int) error
	// Returns when the watch is created.
	watch(ctx context.Context, key string) (nextEvents, error)
}

func failure[T any](_ T, err error) error { return err }

func expectKeys(found, count int) error {
	if found != count {
		return fmt.Errorf("%d keys instead of %d", found, count)
	}
	return nil
}

// etcd's Go client.
type library struct{ *clientv3.Client }

func openLibrary() (client, error) {
	connected, err := connect(plan.Speed, plan.Endpoints...)
	return library{connected}, err
}

func (c library) put(ctx context.Context, key string) error { return failure(c.Put(ctx, key, value)) }

func (c library) list(ctx context.Context, prefix string, count int) error {
	response, err := c.Get(ctx, prefix, clientv3.WithPrefix())
	if err != nil {
		return err
	}
	return expectKeys(len(response.Kvs), count)
}

func (c library) watch(ctx context.Context, key string) (nextEvents, error) {
	responses := clientv3.NewWatcher(c.Client).Watch(ctx, key, clientv3.WithCreatedNotify())
	next := func() ([]event, error) {
		response, isOpen := <-responses
		if !isOpen {
			return nil, errors.New("the watch has ended")
		}
		events := make([]event, len(response.Events))
		for i, one := range response.Events {
			events[i].Kv.Version, events[i].Kv.Value = one.Kv.Version, one.Kv.Value
		}
		return events, response.Err()
	}
	return next, failure(next())
}

// JSON over HTTP/1.1. It retries only after a new login: a simple token ends when its member restarts.
type gateway struct {
	http.Client
	token atomic.Value
}

var errToken = errors.New("the token is refused")

func openGateway() (client, error) {
	c := &gateway{}
	c.Transport = &http.Transport{TLSClientConfig: security, Dial: func(_, address string) (net.Conn, error) { return dial(address, plan.Speed) }}
	if !plan.Users {
		return c, nil
	}
	return c, c.login(context.Background())
}

func (c *gateway) login(ctx context.Context) error {
	response, err := c.send(ctx, "auth/authenticate", map[string]string{"name": "root", "password": password}, "")
	if err != nil {
		return err
	}
	defer response.Close()
	var answer struct{ Token string }
	if err := json.NewDecoder(response).Decode(&answer); err != nil {
		return err
	}
	c.token.Store(answer.Token)
	return nil
}

func (c *gateway) post(ctx context.Context, path string, body any) (io.ReadCloser, error) {
	token, _ := c.token.Load().(string)
	response, err := c.send(ctx, path, body, token)
	if !errors.Is(err, errToken) {
		return response, err
	}
	if err := c.login(ctx); err != nil {
		return nil, err
	}
	return c.send(ctx, path, body, c.token.Load().(string))
}

func (c *gateway) send(ctx context.Context, path string, body any, token string) (io.ReadCloser, error) {
	request := must(http.NewRequestWithContext(ctx, "POST", plan.Endpoints[0]+"/v3/"+path, bytes.NewReader(must(json.Marshal(body)))))
	if token != "" {
		request.Header.Set("Authorization", token)
	}
	if plan.Leader {
		request.Header.Set("Grpc-Metadata-hasleader", "true")
	}
	response, err := c.Do(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode != http.StatusOK {
		defer response.Body.Close()
		text, err := io.ReadAll(response.Body)
		if response.StatusCode == http.StatusUnauthorized {
			err = errToken
		}
		return nil, errors.Join(fmt.Errorf("%s %.120q", response.Status, text), err)
	}
	return response.Body, nil
}

func (c *gateway) ask(ctx context.Context, path string, body, answer any) error {
	response, err := c.post(ctx, path, body)
	if err != nil {
		return err
	}
	defer response.Close()
	return json.NewDecoder(response).Decode(answer)
}

func (c *gateway) put(ctx context.Context, key string) error {
	return c.ask(ctx, "kv/put", map[string][]byte{"key": []byte(key), "value": []byte(value)}, &struct{}{})
}

func (c *gateway) list(ctx context.Context, prefix string, count int) error {
	var answer struct{ Kvs []struct{} }
	if err := c.ask(ctx, "kv/range", map[string][]byte{"key": []byte(prefix), "range_end": []byte(prefix + "~")}, &answer); err != nil {
		return err
	}
	return expectKeys(len(answer.Kvs), count)
}

func (c *gateway) watch(ctx context.Context, key string) (nextEvents, error) {
	response, err := c.post(ctx, "watch", map[string]any{"create_request": map[string][]byte{"key": []byte(key)}})
	if err != nil {
		return nil, err
	}
	lines := json.NewDecoder(response)
	next := func() ([]event, error) {
		var line struct {
			Error  any
			Result struct {
				Events   []event
				Canceled bool
				Reason   string `json:"cancel_reason"`
			}
		}
		err := lines.Decode(&line)
		if line.Error != nil || line.Result.Canceled {
			err = fmt.Errorf("the watch was cancelled: %v %s", line.Error, line.Result.Reason)
		}
		return line.Result.Events, err
	}
	return next, failure(next())
}
