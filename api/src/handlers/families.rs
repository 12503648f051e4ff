//! `/tx_families`: the transaction families that the node executes itself, and the contracts.

use std::sync::Arc;

use axum::extract::State;
use dgt_api_types::{ContractDefinition, DeployedContract, Family, ModuleSummary};
use ledger_types::contract::{self, ContractSetting};
use ledger_types::family::FamilyDescription;
use ledger_types::{Protocol, Rule, setting};

use crate::http::call::Call;
use crate::http::claimant::Claimant;
use crate::http::envelope;
use crate::http::error::ApiResult;
use crate::reading::shared::ApiContext;

/// `GET /tx_families`.
pub(crate) async fn list(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let mut families = built_in(&shared)?;
    let contracts = shared.api.reader.contracts()?;
    if contracts.is_empty() {
        return Ok(envelope::answer(families, &call));
    }
    // Requests wait here while one of them examines a new module, and take no slot from others meanwhile.
    let turn = shared.examining.take(Claimant::current()).await;
    let describe = shared.heavy(move |shared| {
        let (_turn, mut modules) = (turn, shared.modules.lock());
        modules.keep_only(contracts.values().map(|it| &it.contract));
        for (name, contract) in contracts {
            let module = modules.summary(&contract.code, &shared.api.reader, &*shared.api.families)?;
            families.push(of_contract(name, &contract, module));
        }
        Ok(envelope::answer(families, &call))
    });
    Claimant::NODE.serve(describe).await
}

fn built_in(shared: &ApiContext) -> ApiResult<Vec<Family>> {
    let reader = &shared.api.reader;
    let stored = reader.state_at_head(&setting::address(setting::PROTOCOL))?;
    // The families of protocol 2 have always been listed under protocol 1, too.
    let protocol = Protocol::read(stored.as_deref()).unwrap_or(Protocol::NEWEST).max(Rule::Money.since());
    let texts = |texts: &[&str]| texts.iter().copied().map(str::to_owned).collect();
    let shape = |family: &FamilyDescription| {
        let name = *family.names.first()?;
        shared.api.families.find_under(protocol, name, family.version)?;
        Some(Family {
            commands: texts(family.commands),
            contract: None,
            name: name.to_owned(),
            names: texts(family.names),
            namespaces: texts(family.namespaces),
            version: family.version.to_owned(),
        })
    };
    Ok(shared.api.description.families.iter().filter_map(shape).collect())
}

fn of_contract(name: String, contract: &ContractSetting, module: ModuleSummary) -> Family {
    let definition = ContractDefinition::from(contract);
    Family {
        commands: module.commands(),
        name: name.clone(),
        names: vec![name.clone()],
        namespaces: definition.writes.clone(),
        version: definition.versions.last().cloned().unwrap_or_default(),
        contract: Some(DeployedContract {
            definition,
            key: contract::signer(&name).to_string(),
            module,
            name,
        }),
    }
}
