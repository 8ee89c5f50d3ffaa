#!/bin/sh
# Prints a JSON Web Token that is valid for one day. It stands in for an identity provider while you try a fleet.
# Usage: make-token.sh PRIVATE_RSA_KEY USER ISSUER AUDIENCE
set -eu
[ $# = 4 ] || { echo "Usage: $0 PRIVATE_RSA_KEY USER ISSUER AUDIENCE" >&2; exit 2; }

# A failure inside the pipeline below would leave the token without a signature.
openssl rsa -in "$1" -noout

part() { openssl base64 -A | tr '+/' '-_' | tr -d '='; }
body=$(printf '{"alg":"RS256"}' | part).$(printf '{"sub":"%s","iss":"%s","aud":"%s","exp":%d}' "$2" "$3" "$4" $(($(date +%s) + 86400)) | part)
echo "$body.$(printf %s "$body" | openssl dgst -sha256 -sign "$1" | part)"
