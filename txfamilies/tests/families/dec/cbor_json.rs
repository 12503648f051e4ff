//! Converts between CBOR and JSON, independently of the family's code. `{"cbor": ...}` stands for a byte string that
//! contains CBOR.

use minicbor::data::Type;
use minicbor::{Decoder, Encoder};
use serde_json::{Value, json};

pub(super) fn decode(bytes: &[u8]) -> Value {
    read(&mut Decoder::new(bytes))
}

fn read(cbor: &mut Decoder<'_>) -> Value {
    match cbor.datatype().unwrap() {
        Type::Map => (0..cbor.map().unwrap().unwrap()).map(|_| (cbor.str().unwrap(), read(cbor))).collect(),
        Type::Array => (0..cbor.array().unwrap().unwrap()).map(|_| read(cbor)).collect(),
        Type::Bytes => json!({"cbor": decode(cbor.bytes().unwrap())}),
        Type::String => cbor.str().unwrap().into(),
        Type::Bool => cbor.bool().unwrap().into(),
        Type::F64 => cbor.f64().unwrap().into(),
        Type::Null => cbor.null().map(|()| Value::Null).unwrap(),
        _ => cbor.u64().unwrap().into(),
    }
}

pub(super) fn encode(value: &Value) -> Vec<u8> {
    let mut cbor = Encoder::new(Vec::new());
    match value {
        Value::Object(map) if map.contains_key("cbor") => cbor.bytes(&encode(&map["cbor"])),
        Value::Object(map) => cbor.map(map.len() as u64),
        Value::Array(items) => cbor.array(items.len() as u64),
        Value::String(text) => cbor.str(text),
        Value::Bool(flag) => cbor.bool(*flag),
        Value::Null => cbor.null(),
        Value::Number(number) => match number.as_i128() {
            Some(integer) => cbor.int(integer.try_into().unwrap()),
            None => cbor.f64(number.as_f64().unwrap()),
        },
    }
    .unwrap();
    let mut bytes = cbor.into_writer();
    for (key, item) in value.as_object().into_iter().flatten().filter(|(key, _)| *key != "cbor") {
        bytes.extend([encode(&json!(key)), encode(item)].concat());
    }
    bytes.extend(value.as_array().into_iter().flatten().flat_map(encode));
    bytes
}
