// Package terrarium starts a ZooKeeper ensemble with fault injection, for testing programs that use ZooKeeper.
//
//	zk := terrarium.Start(t, 3)
//	conn, _, err := client.Connect(zk.Hosts, time.Second)
//	zk.Do("next create below /lock: commit, no reply")
//
// A test fails if one of its faults never fired. Begin a command with "optional" if it need not fire.
//
// The terrarium program must be on PATH, or the environment variable TERRARIUM must contain its path. Terrarium's
// docs/your-system/test-server.md lists the fault injection commands.
package terrarium

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
)

const storyLines = 40 // the number of timeline lines that a failing test prints

// An Ensemble runs in a child process until its test ends.
type Ensemble struct {
	Hosts   []string // the client address of each server, as HOST:PORT
	control string
	strict  bool
	t       testing.TB
}

// Start starts an ensemble for a test, and stops it when the test ends. It passes options to "terrarium test-server".
func Start(t testing.TB, servers int, options ...string) *Ensemble {
	t.Helper()
	program := os.Getenv("TERRARIUM")
	if program == "" {
		program = "terrarium"
	}
	path, err := exec.LookPath(program)
	if errors.Is(err, exec.ErrDot) {
		err = nil // allow a program that is found relative to the current directory
	}
	if err != nil {
		t.Fatalf("cannot find the program %s: install Terrarium, or set TERRARIUM to its path", program)
	}
	arguments := append([]string{"test-server", "--json", "--servers", strconv.Itoa(servers)}, options...)
	command := exec.Command(path, arguments...)
	var stderr strings.Builder
	command.Stderr = &stderr
	output, err := command.StdoutPipe()
	if err == nil {
		err = command.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	var addresses struct{ Connect, Control string }
	line, _ := bufio.NewReader(output).ReadBytes('\n')
	if json.Unmarshal(line, &addresses) != nil {
		_ = command.Wait() // after Wait, stderr is complete
		t.Fatalf("%s did not start: %s%s", command, line, stderr.String())
	}
	e := &Ensemble{Hosts: strings.Split(addresses.Connect, ","), control: addresses.Control, strict: true, t: t}
	for _, option := range options {
		if option == "--strict" || option == "--no-strict" {
			e.strict = option == "--strict"
		}
	}
	t.Cleanup(func() {
		if err := e.checkFaults(); err != nil {
			t.Errorf("%v", err)
		} else if t.Failed() {
			e.logStory()
		}
		_ = command.Process.Signal(os.Interrupt)
		if err := command.Wait(); err != nil && !wasInterrupted(command.ProcessState) {
			t.Errorf("terrarium test-server failed: %v\n%s", err, stderr.String())
		} else if stderr.Len() > 0 {
			t.Logf("%s", stderr.String())
		}
	})
	return e
}

// wasInterrupted reports whether the interrupt itself ended the process, as it does with a wrapper script.
func wasInterrupted(state *os.ProcessState) bool {
	status, ok := state.Sys().(syscall.WaitStatus)
	return ok && status.Signaled() && status.Signal() == syscall.SIGINT
}

// checkFaults fails the test if a fault never fired. It returns an error if the server gives no report.
func (e *Ensemble) checkFaults() error {
	var report struct {
		Unfired     []string
		PartlyFired []string `json:"partly_fired"`
	}
	text, err := e.request(http.MethodPost, "/faults/clear", "")
	if err == nil {
		err = json.Unmarshal([]byte(text), &report)
	}
	fail := e.t.Errorf
	if e.t.Skipped() {
		fail = e.t.Logf
	}
	for _, command := range report.Unfired {
		fail("this fault never fired: %s\nCheck its operation and path, or begin the command with \"optional\" "+
			"if it need not fire.", command)
	}
	if !e.strict {
		fail = e.t.Logf
	}
	for _, command := range report.PartlyFired {
		fail("this fault fired less often than planned: %s", command)
	}
	return err
}

func (e *Ensemble) logStory() {
	story, err := e.request(http.MethodGet, "/story", "")
	if err != nil {
		story = err.Error()
	}
	lines := strings.Split(strings.TrimSpace(story), "\n")
	if len(lines) > storyLines {
		lines = lines[len(lines)-storyLines:]
	}
	e.t.Logf("ZooKeeper timeline:\n%s", strings.Join(lines, "\n"))
}

// Do runs a command such as "crash leader for 2s", and waits until it takes effect. An invalid command fails the test.
func (e *Ensemble) Do(command string) {
	e.t.Helper()
	e.ask(http.MethodPost, "/do", command)
}

// Save saves the state of the whole ensemble under a name.
func (e *Ensemble) Save(name string) {
	e.t.Helper()
	e.ask(http.MethodPost, "/save/"+url.PathEscape(name), "")
}

// Back restores a saved state. All clients are disconnected, and sessions created after the save expire.
func (e *Ensemble) Back(name string) {
	e.t.Helper()
	e.ask(http.MethodPost, "/back/"+url.PathEscape(name), "")
}

// Story returns the timeline, which has one line for each request, fault and server event.
func (e *Ensemble) Story() string {
	e.t.Helper()
	return e.ask(http.MethodGet, "/story", "")
}

// Scenario returns the requests and faults as a scenario that "terrarium sim run" can replay.
func (e *Ensemble) Scenario() string {
	e.t.Helper()
	return e.ask(http.MethodGet, "/scenario", "")
}

func (e *Ensemble) ask(method, path, body string) string {
	e.t.Helper()
	text, err := e.request(method, path, body)
	if err != nil {
		e.t.Fatalf("%v", err)
	}
	return text
}

// The default client would use an HTTP proxy, and tests often replace it with a mock.
var client = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}

func (e *Ensemble) request(method, path, body string) (string, error) {
	request, err := http.NewRequest(method, e.control+path, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	response, err := client.Do(request)
	if err != nil {
		return "", fmt.Errorf("the test server does not respond: %w", err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", strings.TrimSpace(path+" "+body), strings.TrimSpace(string(text)))
	}
	return string(text), err
}
