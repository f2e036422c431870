/**
 * The draft 4 meta-schema, which ajv does not include. It uses only keywords common to drafts 4 and 7, so that ajv can compile
 * it and draft 4 documents can reference it.
 */
const schemaOrBoolean = { anyOf: [{ type: 'boolean' }, { $ref: '#' }] } as const;
const schemasByName = { type: 'object', additionalProperties: { $ref: '#' } } as const;
const schemas = { type: 'array', minItems: 1, items: { $ref: '#' } } as const;
const count = { type: 'integer', minimum: 0 } as const;
const names = { type: 'array', minItems: 1, uniqueItems: true, items: { type: 'string' } } as const;
const type = { enum: ['array', 'boolean', 'integer', 'null', 'number', 'object', 'string'] } as const;

export const draft4Rules = {
  type: 'object',
  properties: {
    id: { type: 'string' },
    $schema: { type: 'string' },
    $ref: { type: 'string' },
    title: { type: 'string' },
    description: { type: 'string' },
    default: {},
    multipleOf: { type: 'number', not: { maximum: 0 } },
    maximum: { type: 'number' },
    exclusiveMaximum: { type: 'boolean' },
    minimum: { type: 'number' },
    exclusiveMinimum: { type: 'boolean' },
    maxLength: count,
    minLength: count,
    pattern: { type: 'string' },
    additionalItems: schemaOrBoolean,
    items: { anyOf: [{ $ref: '#' }, schemas] },
    maxItems: count,
    minItems: count,
    uniqueItems: { type: 'boolean' },
    maxProperties: count,
    minProperties: count,
    required: names,
    additionalProperties: schemaOrBoolean,
    definitions: schemasByName,
    properties: schemasByName,
    patternProperties: schemasByName,
    dependencies: { type: 'object', additionalProperties: { anyOf: [{ $ref: '#' }, names] } },
    enum: { type: 'array', minItems: 1 },
    type: { anyOf: [type, { type: 'array', minItems: 1, uniqueItems: true, items: type }] },
    format: { type: 'string' },
    allOf: schemas,
    anyOf: schemas,
    oneOf: schemas,
    not: { $ref: '#' },
  },
  dependencies: { exclusiveMaximum: ['maximum'], exclusiveMinimum: ['minimum'] },
} as const;

const uri = 'http://json-schema.org/draft-04/schema#';
export const draft4MetaSchema = { id: uri, $schema: uri, ...draft4Rules } as const;
