// Prints the verdicts of crypto/x509 for GoVerifierTests: + or - for each line "HOST,TRUSTED,LEAF,SENT..." of its input.
package main

import (
	"bufio"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"os"
	"strings"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func parse(text string) *x509.Certificate {
	return must(x509.ParseCertificate(must(base64.StdEncoding.DecodeString(text))))
}

func main() {
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		fields := strings.Split(lines.Text(), ",")
		options := x509.VerifyOptions{DNSName: fields[0], Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool()}
		if fields[0] == "" {
			options.KeyUsages = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
		}
		options.Roots.AddCert(parse(fields[1]))
		for _, sent := range fields[3:] {
			options.Intermediates.AddCert(parse(sent))
		}
		if _, err := parse(fields[2]).Verify(options); err == nil {
			fmt.Print("+")
		} else {
			fmt.Print("-")
		}
	}
}
