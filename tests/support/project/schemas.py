"""Validate documents against JSON Schemas."""


def validator_for(schema):
    """Return a validator. Without jsonschema, only the tests that call this are skipped."""
    from jsonschema import Draft202012Validator  # noqa: PLC0415 - see above

    return Draft202012Validator(schema)
