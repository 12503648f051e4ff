//! The derive macros of `dgt-contract-sdk`, which documents them.

use proc_macro2::TokenStream;
use quote::{ToTokens as _, quote};
use syn::ext::IdentExt as _;
use syn::{
    Data, DeriveInput, Error, Field, Ident, Lit, LitStr, Path, Result, Token, Type, Variant,
    parse_macro_input,
};

#[proc_macro_derive(Row, attributes(row))]
pub fn derive_row(input: proc_macro::TokenStream) -> proc_macro::TokenStream {
    row(&parse_macro_input!(input)).unwrap_or_else(Error::into_compile_error).into()
}

#[proc_macro_derive(Column, attributes(column))]
pub fn derive_column(input: proc_macro::TokenStream) -> proc_macro::TokenStream {
    column(&parse_macro_input!(input)).unwrap_or_else(Error::into_compile_error).into()
}

/// A field, and what its attributes say.
struct Member<'a> {
    field: &'a Ident,
    rust_type: &'a Type,
    /// The column's name, if it is not the field's.
    column: Option<LitStr>,
    is_key: bool,
    is_indexed: bool,
    kind: Option<LitStr>,
    /// The expression that stands in for NULL.
    default: Option<TokenStream>,
}

impl<'a> Member<'a> {
    fn of(field: &'a Field) -> Result<Self> {
        let name = field.ident.as_ref().ok_or_else(|| Error::new_spanned(field, "a column needs a name"))?;
        let (column, is_key, is_indexed, kind, default) = Default::default();
        let mut this = Self { field: name, rust_type: &field.ty, column, is_key, is_indexed, kind, default };
        for attribute in field.attrs.iter().filter(|it| it.path().is_ident("row")) {
            attribute.parse_nested_meta(|meta| {
                match word(&meta.path).as_str() {
                    "key" => this.is_key = true,
                    "index" => this.is_indexed = true,
                    "name" => this.column = Some(meta.value()?.parse()?),
                    "type" => this.kind = Some(meta.value()?.parse()?),
                    "default" if meta.input.peek(Token![=]) => {
                        this.default = Some(match meta.value()?.parse()? {
                            Lit::Str(text) => quote!(#text.parse().expect("the default")),
                            other => quote!(#other),
                        });
                    }
                    "default" => this.default = Some(quote!(::core::default::Default::default())),
                    "private" => return Err(meta.error(NO_PRIVACY)),
                    _ => {
                        return Err(
                            meta.error("expected key, index, name = \"NAME\", type = \"TYPE\", default or default = VALUE")
                        );
                    }
                }
                Ok(())
            })?;
        }
        Ok(this)
    }

    fn name(&self) -> String {
        self.column.as_ref().map_or_else(|| self.field.unraw().to_string(), LitStr::value)
    }

    fn declared(&self) -> TokenStream {
        let (name, Self { rust_type, is_key, is_indexed, .. }) = (self.name(), self);
        let column = quote!(<#rust_type as ::dgt_contract_sdk::Column>);
        let kind = self.kind.as_ref().map_or(quote!(#column::TYPE), |kind| quote!(#kind));
        let is_required = self.default.is_none();
        quote!(sdk::Declared {
            name: #name,
            kind: #kind,
            not_null: #is_key || #is_required && !#column::ALLOWS_NULL,
            is_indexed: #is_indexed,
        })
    }

    fn read(&self) -> TokenStream {
        let (name, Self { field, rust_type, .. }) = (self.name(), self);
        match &self.default {
            None => quote!(#field: __row.read(#name)?),
            Some(default) => quote!(#field: match __row.read::<::core::option::Option<#rust_type>>(#name)? {
                ::core::option::Option::Some(value) => value,
                ::core::option::Option::None => #default,
            }),
        }
    }
}

const NO_PRIVACY: &str =
    "a contract's table has no private columns, because every validator executes the contract";

fn row(input: &DeriveInput) -> Result<TokenStream> {
    let DeriveInput { ident, vis, .. } = input;
    let Data::Struct(data) = &input.data else {
        return Err(Error::new_spanned(ident, "a row must be a struct"));
    };
    let members = data.fields.iter().map(Member::of).collect::<Result<Vec<_>>>()?;
    let (table, insert_only) = table(input)?;
    let keys = Vec::from_iter(members.iter().filter(|it| it.is_key));
    if keys.is_empty() {
        return Err(Error::new_spanned(ident, "mark the fields of the key with #[row(key)]"));
    }
    let (key_fields, key_types): (Vec<_>, Vec<_>) = keys.iter().map(|it| (it.field, it.rust_type)).unzip();
    let key_names = keys.iter().map(|it| it.name());
    let key_parameters = quote!(#(#key_fields: impl ::dgt_contract_sdk::KeyFor<#key_types>),*);
    let key = quote!(&[#(#key_fields.to_key()?),*]);
    let (declared, read) = (members.iter().map(Member::declared), members.iter().map(Member::read));
    let fields = members.iter().map(|it| it.field);
    let (names, rust_types) = (members.iter().map(Member::name), members.iter().map(|it| it.rust_type));
    Ok(quote! {
        const _: () = {
            use ::dgt_contract_sdk::__private as sdk;

            const TABLE: sdk::Declaration = sdk::Declaration {
                name: #table,
                columns: &[#(#declared),*],
                key: &[#(#key_names),*],
                insert_only: #insert_only,
            };
            static DECLARATION: [u8; TABLE.encode::<0>().1] = TABLE.encode().0;

            impl ::dgt_contract_sdk::Row for #ident {
                fn declaration() -> &'static [u8] {
                    &DECLARATION
                }

                fn rust_types() -> (&'static str, sdk::Json) {
                    (#table, ::core::iter::FromIterator::from_iter([#((#names, sdk::rust_type::<#rust_types>())),*]))
                }
            }

            #[allow(dead_code)]
            impl #ident {
                /// The row with this key, including what this transaction has written.
                #vis fn get(
                    __host: &impl ::dgt_contract_sdk::Host,
                    #key_parameters
                ) -> ::dgt_contract_sdk::Result<::core::option::Option<Self>> {
                    sdk::get(__host, (#table, &DECLARATION), #key, |__row| {
                        ::core::result::Result::Ok(Self { #(#read),* })
                    })
                }

                /// Adds this row, or replaces the one with its key.
                #vis fn put(&self, __host: &mut impl ::dgt_contract_sdk::Host) -> ::dgt_contract_sdk::Result {
                    let values = [#(::dgt_contract_sdk::Column::to_value(&self.#fields)?),*];
                    __host.put_row(&DECLARATION, &sdk::encode(&values))
                }

                /// Deletes the row with this key, if there is one.
                #vis fn delete(
                    __host: &mut impl ::dgt_contract_sdk::Host,
                    #key_parameters
                ) -> ::dgt_contract_sdk::Result {
                    __host.delete_row(&DECLARATION, &sdk::encode(#key))
                }
            }
        };
    })
}

/// The table's name, and whether it is insert-only.
fn table(input: &DeriveInput) -> Result<(LitStr, bool)> {
    let (mut name, mut insert_only) = (None, false);
    for attribute in input.attrs.iter().filter(|it| it.path().is_ident("row")) {
        attribute.parse_nested_meta(|meta| {
            match word(&meta.path).as_str() {
                "table" => name = Some(meta.value()?.parse()?),
                "insert_only" => insert_only = true,
                _ => return Err(meta.error("expected table = \"NAME\" or insert_only")),
            }
            Ok(())
        })?;
    }
    let unnamed = || Error::new_spanned(&input.ident, "name the table with #[row(table = \"NAME\")]");
    Ok((name.ok_or_else(unnamed)?, insert_only))
}

fn word(path: &Path) -> String {
    path.to_token_stream().to_string()
}

fn column(DeriveInput { ident, data, .. }: &DeriveInput) -> Result<TokenStream> {
    let variants = match data {
        Data::Enum(data) if data.variants.iter().all(|it| it.fields.is_empty()) => &data.variants,
        _ => return Err(Error::new_spanned(ident, "a column must be an enum whose variants have no fields")),
    };
    let mut names = Vec::new();
    for variant in variants {
        let name = stored_name(variant)?;
        if names.contains(&name) {
            return Err(Error::new_spanned(variant, format!("another variant is stored as {name:?}, too")));
        }
        names.push(name);
    }
    let variants = Vec::from_iter(variants.iter().map(|it| &it.ident));
    Ok(quote! {
        impl ::dgt_contract_sdk::Column for #ident {
            const TYPE: &'static str = "STRING";

            fn to_value(&self) -> ::dgt_contract_sdk::Result<::dgt_contract_sdk::Value<'_>> {
                let name = match self { #(Self::#variants => #names),* };
                ::core::result::Result::Ok(::dgt_contract_sdk::Value::Text(name.into()))
            }

            fn from_value(value: ::dgt_contract_sdk::Value<'_>) -> ::core::option::Option<Self> {
                match value.text()? {
                    #(#names => ::core::option::Option::Some(Self::#variants),)*
                    _ => ::core::option::Option::None,
                }
            }

            fn rust_type() -> (&'static str, &'static [&'static str]) {
                (::core::stringify!(#ident), &[#(#names),*])
            }
        }
    })
}

fn stored_name(variant: &Variant) -> Result<String> {
    let mut name = snake_case(&variant.ident.unraw().to_string());
    for attribute in variant.attrs.iter().filter(|it| it.path().is_ident("column")) {
        attribute.parse_nested_meta(|meta| {
            if !meta.path.is_ident("name") {
                return Err(meta.error("expected name = \"NAME\""));
            }
            name = meta.value()?.parse::<LitStr>()?.value();
            Ok(())
        })?;
    }
    Ok(name)
}

/// As serde's `rename_all`, so that a variant is spelled alike in payloads and in rows.
fn snake_case(name: &str) -> String {
    let parts =
        |(at, letter): (usize, char)| [(at > 0 && letter.is_uppercase()).then_some('_'), Some(letter)];
    name.char_indices().flat_map(parts).flatten().map(|letter| letter.to_ascii_lowercase()).collect()
}
