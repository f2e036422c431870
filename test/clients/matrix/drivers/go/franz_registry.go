// Writes and reads orders with franz-go's registry client; schema-clients.slow.test.ts describes the commands.
//
// The client handles framing and registry requests. Common Go libraries encode the data.
package main

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"log"
	"os"

	"github.com/hamba/avro/v2"
	"github.com/twmb/franz-go/pkg/sr"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
)

type order struct {
	ID   int32  `avro:"id" json:"id"`
	Note string `avro:"note" json:"note,omitempty"`
}

var (
	ctx     = context.Background()
	client  *sr.Client
	subject string
	schemas []sr.Schema
)

func main() {
	client = must(sr.NewClient(sr.URLs(os.Args[2])))
	subject = os.Args[3] + "-value"
	var format sr.SchemaType
	check(format.UnmarshalText([]byte(os.Args[4])))
	var texts []string
	check(json.Unmarshal([]byte(os.Getenv("SCHEMAS")), &texts))
	for _, text := range texts {
		schemas = append(schemas, sr.Schema{Schema: text, Type: format})
	}
	if os.Args[1] == "write" {
		check(json.NewEncoder(os.Stdout).Encode(write()))
	} else {
		check(json.NewEncoder(os.Stdout).Encode(read(os.Args[5:])))
	}
}

func write() map[string]any {
	var records [][]byte
	for i, value := range []order{{ID: 7}, {ID: 8, Note: "two pieces"}} {
		created := must(client.CreateSchema(ctx, subject, schemas[i]))
		records = append(records, must(serdeOf(created.ID, created.ID).Encode(value)))
	}
	if must(client.CheckCompatibility(ctx, subject, -1, schemas[2])).Is {
		log.Fatal("the third schema is said to be compatible")
	}
	_, err := client.CreateSchema(ctx, subject, schemas[2])
	var refusal *sr.ResponseError
	if !errors.As(err, &refusal) {
		log.Fatalf("the third schema is not refused: %v", err)
	}
	return map[string]any{"records": records, "refusedWith": refusal.StatusCode}
}

func read(records []string) (orders []map[string]any) {
	reader := must(client.LookupSchema(ctx, subject, schemas[1]))
	for _, text := range records {
		record := must(base64.StdEncoding.DecodeString(text))
		id, _, err := new(sr.ConfluentHeader).DecodeID(record)
		check(err)
		var value order
		check(serdeOf(id, reader.ID).Decode(record, &value))
		orders = append(orders, map[string]any{"id": value.ID, "note": value.Note})
	}
	return orders
}

// Both schemas come from the registry.
func serdeOf(writerID, readerID int) *sr.Serde {
	writer, reader := must(client.SchemaByID(ctx, writerID)), must(client.SchemaByID(ctx, readerID))
	options := []sr.EncodingOpt{sr.EncodeFn(json.Marshal), sr.DecodeFn(json.Unmarshal)}
	switch writer.Type {
	case sr.TypeAvro:
		options = avroOptions(avro.MustParse(writer.Schema), avro.MustParse(reader.Schema))
	case sr.TypeProtobuf:
		options = protobufOptions(messageOf(writerID), messageOf(readerID))
	}
	serde := sr.NewSerde()
	serde.Register(writerID, order{}, options...)
	return serde
}

func avroOptions(writer, reader avro.Schema) []sr.EncodingOpt {
	resolved := must(avro.NewSchemaCompatibility().Resolve(reader, writer))
	return []sr.EncodingOpt{
		sr.EncodeFn(func(value any) ([]byte, error) { return avro.Marshal(writer, value) }),
		sr.DecodeFn(func(data []byte, value any) error { return avro.Unmarshal(resolved, data, value) }),
	}
}

func protobufOptions(writer, reader protoreflect.MessageDescriptor) []sr.EncodingOpt {
	encode := func(value any) ([]byte, error) {
		message := dynamicpb.NewMessage(writer)
		message.Set(writer.Fields().ByName("id"), protoreflect.ValueOfInt32(value.(order).ID))
		if note := writer.Fields().ByName("note"); note != nil {
			message.Set(note, protoreflect.ValueOfString(value.(order).Note))
		}
		return proto.Marshal(message)
	}
	decode := func(data []byte, value any) error {
		message := dynamicpb.NewMessage(reader)
		err := proto.Unmarshal(data, message)
		id, note := message.Get(reader.Fields().ByName("id")), message.Get(reader.Fields().ByName("note"))
		*value.(*order) = order{ID: int32(id.Int()), Note: note.String()}
		return err
	}
	return []sr.EncodingOpt{sr.Index(0), sr.EncodeFn(encode), sr.DecodeFn(decode)}
}

// The registry compiles the schema's source text.
func messageOf(id int) protoreflect.MessageDescriptor {
	schema := must(client.SchemaByID(sr.WithParams(ctx, sr.Format("serialized")), id))
	var file descriptorpb.FileDescriptorProto
	check(proto.Unmarshal(must(base64.StdEncoding.DecodeString(schema.Schema)), &file))
	return must(protodesc.NewFile(&file, nil)).Messages().Get(0)
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
