// A client for the contract of docs/start/first-contract.md. It needs Go 1.24 or later, and no module.
//
//	go run token_client.go URL pay KEY.priv TO AMOUNT   pays, and makes the key if there is none
//	go run token_client.go URL balance PUBLIC_KEY       queries the contract
//	go run token_client.go URL follow [POSITION]        prints its events, by default from the first block
//
// For a node with a login, put the token into the variable API_TOKEN. docs/build/clients.md explains the steps.
package main

import (
	"bufio"
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha512"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	contract = "token"
	version  = "1.0"

	callValid      = 5 * time.Minute
	believedAhead  = 3 * 24 * time.Hour
	patience       = time.Minute
	requestTimeout = 45 * time.Second
	// A node ends a stream after 300 s.
	streamTimeout = 330 * time.Second
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	usage := errors.New("expected URL, then: pay KEY.priv TO AMOUNT | balance PUBLIC_KEY | follow [POSITION]")
	if len(args) < 2 {
		return usage
	}
	node, err := NewNode(args[0], trimmed(os.Getenv("API_TOKEN")))
	if err != nil {
		return err
	}
	switch command, rest := args[1], args[2:]; {
	case command == "pay" && len(rest) == 3:
		amount, err := strconv.ParseUint(rest[2], 10, 64)
		if err != nil {
			return err
		}
		return pay(node, rest[0], rest[1], amount)
	case command == "balance" && len(rest) == 1:
		return printBalance(node, rest[0])
	case command == "follow" && len(rest) <= 1:
		return node.Follow("contract/"+contract+"/*", strings.Join(rest, ""), func(block Block) error {
			printEvents(block.Events)
			// Store the position in one transaction with what you make of the events.
			_, err := fmt.Println("position", block.Position)
			return err
		})
	}
	return usage
}

func pay(node *Node, keyFile, to string, amount uint64) error {
	if !strings.HasSuffix(keyFile, ".priv") {
		return errors.New("the name of the key file must end in .priv")
	}
	open := LoadKey
	if _, err := os.Stat(keyFile); errors.Is(err, os.ErrNotExist) {
		open = CreateKey
	}
	key, err := open(keyFile)
	if err != nil {
		return err
	}
	call, err := json.Marshal(map[string]any{"transfer": map[string]any{"to": to, "amount": amount}})
	if err != nil {
		return err
	}
	batch, err := node.Prepare(key, contract, version, call)
	if err != nil {
		return err
	}
	// To survive a crash, store the batch here, and commit the same one afterwards. A new one would pay again.
	receipts, err := node.Commit(batch)
	if err != nil {
		return err
	}
	fmt.Println("COMMITTED", batch.ID)
	for _, receipt := range receipts {
		printEvents(receipt.Events)
	}
	return printBalance(node, key.Public)
}

func printBalance(node *Node, owner string) error {
	simulation, err := node.Simulate(owner, contract, version, []byte(`{"balance": {}}`))
	if err != nil {
		return err
	}
	// Decoded into `any`, a number would become a float64, and lose digits.
	var balance uint64
	if err := json.Unmarshal(bytes.Join(simulation.Data, nil), &balance); err != nil {
		return err
	}
	fmt.Println("balance", balance)
	return nil
}

func printEvents(events []Event) {
	for _, event := range events {
		line := "event " + event.Type
		for _, attribute := range event.Attributes {
			line += " " + attribute.Key + "=" + attribute.Value
		}
		fmt.Println(line)
	}
}

// Simulation is what a call would do. Data has the answer to a query.
type Simulation struct {
	Data            [][]byte
	Inputs, Outputs []string
	Rejection       *struct{ Message string }
	TimeMs          int64 `json:"time_ms,string"`
}

// Receipt is what a committed transaction did.
type Receipt struct {
	Data   [][]byte
	Events []Event
}

// Event is what a transaction emitted.
type Event struct {
	Type       string `json:"event_type"`
	Attributes []struct{ Key, Value string }
	Data       []byte
}

// Block has the selected events of a block. There may be none.
type Block struct {
	Position string
	Events   []Event
}

type batchStatus struct {
	Status, Reason string
	Receipts       []Receipt
	Invalid        [1]struct{ Message string } `json:"invalid_transactions"`
}

// NodeError is an error that the node, or a proxy in front of it, has answered with.
type NodeError struct {
	Status  int `json:"-"`
	Code    int
	Message string
}

func (e *NodeError) Error() string {
	if e.Message == "" {
		return fmt.Sprintf("HTTP %d", e.Status)
	}
	return fmt.Sprintf("HTTP %d, code %d: %s", e.Status, e.Code, e.Message)
}

// isRefusal reports whether trying again is useless.
func isRefusal(err error) bool {
	var e *NodeError
	return errors.As(err, &e) && e.Status < 500 && e.Status != 408 && e.Status != 429
}

// Node is a node's REST interface, for one goroutine at a time. Go reuses a connection once its answer is read.
type Node struct {
	url, token, networkID string
	// Behind a load balancer, this makes a read wait for the last write.
	after string
}

// NewNode takes an empty token for a node without a login.
func NewNode(address, token string) (*Node, error) {
	parsed, err := url.Parse(address)
	if err != nil || parsed.Scheme != "http" && parsed.Scheme != "https" {
		return nil, errors.New("the URL must begin with http:// or https://")
	}
	isLocal := slices.Contains([]string{"localhost", "127.0.0.1", "::1"}, parsed.Hostname())
	if token != "" && parsed.Scheme != "https" && !isLocal {
		return nil, errors.New("a token goes to another machine only over https")
	}
	return &Node{url: strings.TrimSuffix(address, "/"), token: token}, nil
}

// Simulate executes a call without any effect. That is a query, and tells what a real call must declare.
func (n *Node) Simulate(signer, family, version string, payload []byte) (Simulation, error) {
	body, err := json.Marshal(map[string]any{"signer": signer, "family": family, "version": version, "payload": payload})
	if err != nil {
		return Simulation{}, err
	}
	simulation, err := ask[Simulation](n, "/simulate"+n.after, "application/json", body)
	if err == nil && simulation.Rejection != nil {
		err = fmt.Errorf("the call would be rejected: %s", simulation.Rejection.Message)
	}
	return simulation, err
}

// Prepare simulates a call and signs it, for this network and with a deadline.
func (n *Node) Prepare(key Key, family, version string, payload []byte) (Batch, error) {
	if n.networkID == "" {
		status, err := ask[struct {
			Node struct {
				NetworkID string `json:"network_id"`
			}
		}](n, "/status", "", nil)
		if err != nil {
			return Batch{}, err
		}
		n.networkID = status.Node.NetworkID
	}
	simulation, err := n.Simulate(key.Public, family, version, payload)
	if err != nil {
		return Batch{}, err
	}
	clock := time.Now().UnixMilli()
	chainTime := max(clock, simulation.TimeMs)
	// A node that lies about the time could keep the call, and post it much later.
	if chainTime-clock > believedAhead.Milliseconds() {
		return Batch{}, errors.New("the chain's time is more than 3 days ahead of this machine's clock")
	}
	draft := Draft{
		Family: family, Version: version, Inputs: simulation.Inputs, Outputs: simulation.Outputs, Payload: payload,
		Nonce: fmt.Sprintf("dgt-network:%s:until=%d:%s", n.networkID, chainTime+callValid.Milliseconds(), rand.Text()),
	}
	return SignBatch(key, draft.Sign(key, key.Public)), nil
}

// Commit posts a batch, waits for it, and returns its receipts. However often it is posted, it commits once.
func (n *Node) Commit(batch Batch) ([]Receipt, error) {
	began := time.Now()
	isPending := false
	for isFirst := true; ; isFirst = false {
		// This stays empty if an older node answers a post at once, without a status.
		var statuses [1]batchStatus
		var err error
		if !isPending {
			statuses, err = ask[[1]batchStatus](n, "/batches?verdict=10&receipts=true", "application/octet-stream", batch.List)
			// Only a refusal of the first post shows that no node has the batch.
			if isFirst && isRefusal(err) {
				return nil, err
			}
		}
		if err == nil && statuses[0].Status == "" {
			statuses, err = ask[[1]batchStatus](n, "/batch_statuses?wait=10&receipts=true&id="+batch.ID, "", nil)
		}
		status := statuses[0]
		switch {
		case err != nil:
		case status.Status == "COMMITTED":
			n.after = "?after=" + batch.ID
			if status.Receipts == nil {
				path := "/receipts" + n.after + "&id=" + strings.Join(batch.TransactionIDs, ",")
				status.Receipts, err = ask[[]Receipt](n, path, "", nil)
			}
			if err == nil {
				return status.Receipts, nil
			}
		case status.Status == "INVALID":
			return nil, fmt.Errorf("rejected: %s", status.Invalid[0].Message)
		default:
			err = errors.New(strings.TrimSpace(status.Status + " " + status.Reason))
		}
		if isRefusal(err) || time.Since(began) > patience {
			return nil, fmt.Errorf("the outcome of batch %s is unknown: %w", batch.ID, err)
		}
		// With UNKNOWN, the node has lost the batch, so it is posted again.
		isPending = status.Status == "PENDING"
		pause(err)
	}
}

// Follow hands over each block after position once and in order, with its selected events. It ends only with an error.
func (n *Node) Follow(selected, position string, handle func(Block) error) error {
	// It returns nil when the stream has ended, also by a failure of the connection.
	read := func(stream io.ReadCloser) error {
		defer stream.Close()
		var data string
		// A bufio.Scanner would stop at a line of 64 KiB.
		for lines := bufio.NewReader(stream); ; {
			line, err := lines.ReadString('\n')
			switch {
			case err != nil:
				return nil
			case line == "event: block-commit\n":
				return errors.New("events need a node of version 0.3.0 or later")
			case strings.HasPrefix(line, "data: "):
				data = strings.TrimPrefix(line, "data: ")
			case line == "\n" && data != "":
				var block Block
				if err := json.Unmarshal([]byte(data), &block); err != nil {
					return err
				}
				// Each stream begins by confirming the position.
				if block.Position != position {
					if err := handle(block); err != nil {
						return err
					}
				}
				data, position = "", block.Position
			}
		}
	}
	for {
		query := url.Values{"select": {selected}, "from": {"0"}}
		if position != "" {
			query = url.Values{"select": {selected}, "position": {position}}
		}
		stream, err := n.open("/events?"+query.Encode(), "", nil, streamTimeout)
		if isRefusal(err) {
			return err
		} else if err != nil {
			pause(err)
		} else if err := read(stream); err != nil {
			return err
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// ask returns the `data` of an answer. A request with a body is a POST.
func ask[T any](n *Node, path, contentType string, body []byte) (T, error) {
	var answer struct{ Data T }
	stream, err := n.open(path, contentType, body, requestTimeout)
	if err != nil {
		return answer.Data, err
	}
	defer stream.Close()
	text, err := io.ReadAll(stream)
	if err == nil {
		err = json.Unmarshal(text, &answer)
	}
	return answer.Data, err
}

func (n *Node) open(path, contentType string, body []byte, timeout time.Duration) (io.ReadCloser, error) {
	request, err := http.NewRequest(http.MethodGet, n.url+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	if body != nil {
		request.Method = http.MethodPost
		request.Header.Set("Content-Type", contentType)
	}
	if n.token != "" {
		request.Header.Set("Authorization", "Bearer "+n.token)
	}
	// All clients share the connections of the default transport.
	client := http.Client{
		Timeout:       timeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	response, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode/100 == 2 {
		return response.Body, nil
	}
	defer response.Body.Close()
	answer := struct{ Error NodeError }{NodeError{Status: response.StatusCode}}
	// A proxy's error is not JSON, and then the status is all there is.
	if text, err := io.ReadAll(response.Body); err == nil {
		_ = json.Unmarshal(text, &answer)
	}
	return nil, &answer.Error
}

// trimmed also removes the byte order mark and the CRLF that editors on Windows add.
func trimmed(text string) string {
	return strings.TrimSpace(strings.TrimPrefix(text, "\uFEFF"))
}

func pause(problem error) {
	fmt.Fprintln(os.Stderr, "trying again:", problem)
	time.Sleep(500 * time.Millisecond)
}

// Key is an ed25519 key. Its files are those of `dgt keygen`: NAME.priv and NAME.pub, each with one line of hex.
type Key struct {
	secret ed25519.PrivateKey
	Public string
}

func keyOf(seed []byte) Key {
	secret := ed25519.NewKeyFromSeed(seed)
	return Key{secret, hex.EncodeToString(secret.Public().(ed25519.PublicKey))}
}

func publicFile(file string) string {
	return strings.TrimSuffix(file, ".priv") + ".pub"
}

// CreateKey makes a key and writes its files. It never replaces one.
func CreateKey(file string) (Key, error) {
	write := func(name, line string, mode os.FileMode) error {
		out, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
		if err != nil {
			return err
		}
		_, err = fmt.Fprintln(out, line)
		return errors.Join(err, out.Sync(), out.Close())
	}
	seed := make([]byte, ed25519.SeedSize)
	rand.Read(seed)
	key := keyOf(seed)
	if err := write(publicFile(file), key.Public, 0o644); err != nil {
		return Key{}, err
	}
	if err := write(file, hex.EncodeToString(seed), 0o600); err != nil {
		return Key{}, err
	}
	fmt.Fprintln(os.Stderr, "made a new key:", file)
	return key, nil
}

// LoadKey reads both files, because only the public one tells an ed25519 key from a secp256k1 key.
func LoadKey(file string) (Key, error) {
	private, privateErr := os.ReadFile(file)
	public, publicErr := os.ReadFile(publicFile(file))
	if err := errors.Join(privateErr, publicErr); err != nil {
		return Key{}, err
	}
	if seed, err := hex.DecodeString(trimmed(string(private))); err == nil && len(seed) == ed25519.SeedSize {
		if key := keyOf(seed); key.Public == trimmed(string(public)) {
			return key, nil
		}
	}
	return Key{}, fmt.Errorf("%s and %s are not a pair of ed25519 keys", file, publicFile(file))
}

// Sign returns the signature in hex.
func (k Key) Sign(message []byte) string {
	return hex.EncodeToString(ed25519.Sign(k.secret, message))
}

// Draft is a transaction that is not signed yet.
type Draft struct {
	Family, Version, Nonce        string
	Inputs, Outputs, Dependencies []string
	Payload                       []byte
}

// Transaction is a signed transaction.
type Transaction struct {
	ID      string
	Encoded []byte
}

// Batch has transactions that take effect together or not at all. List is a BatchList with this one batch.
type Batch struct {
	ID             string
	TransactionIDs []string
	List           []byte
}

// Sign takes as batcher the public key that will sign the batch.
func (d Draft) Sign(key Key, batcher string) Transaction {
	hash := sha512.Sum512(d.Payload)
	header := slices.Concat(
		field(1, batcher), repeated(2, d.Dependencies...), field(3, d.Family), field(4, d.Version),
		repeated(5, d.Inputs...), field(6, d.Nonce), repeated(7, d.Outputs...),
		field(9, hex.EncodeToString(hash[:])), field(10, key.Public),
	)
	id := key.Sign(header)
	return Transaction{id, slices.Concat(field(1, header), field(2, id), field(3, d.Payload))}
}

// SignBatch signs transactions, which will be executed in this order.
func SignBatch(key Key, transactions ...Transaction) Batch {
	var ids []string
	var encoded [][]byte
	for _, transaction := range transactions {
		ids, encoded = append(ids, transaction.ID), append(encoded, transaction.Encoded)
	}
	header := slices.Concat(field(1, key.Public), repeated(2, ids...))
	id := key.Sign(header)
	return Batch{id, ids, field(1, slices.Concat(field(1, header), field(2, id), repeated(3, encoded...)))}
}

// field writes protobuf, which leaves out an empty value.
func field[T string | []byte](number byte, value T) []byte {
	if len(value) == 0 {
		return nil
	}
	return repeated(number, value)
}

// repeated writes a list. A client needs only fields that have a length, with numbers below 16.
func repeated[T string | []byte](number byte, values ...T) []byte {
	var out []byte
	for _, value := range values {
		out = binary.AppendUvarint(append(out, number<<3|2), uint64(len(value)))
		out = append(out, value...)
	}
	return out
}
