listeners: { client: { protocol: PLAINTEXT } }
