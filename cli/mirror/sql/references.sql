-- The hold or the invoice of a row of ledger.payments. Events do not contain them, so the feed derives them from
-- ledger.changes. The foreign key removes the rows in a rollback.
CREATE TABLE ledger.payment_references (
    height bigint,
    position integer,
    number integer,
    hold text,
    invoice text,
    PRIMARY KEY (height, position, number),
    CONSTRAINT reference_of_event FOREIGN KEY (height, position, number) REFERENCES ledger.events ON DELETE CASCADE
);

CREATE INDEX IF NOT EXISTS changes_of_holds_and_targets ON ledger.changes (height, position) WHERE {is_hold_or_target};
