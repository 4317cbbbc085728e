#!/usr/bin/python3
"""A ledger that conserves money, pays once, and tells the balance as of a date."""
import json
import pathlib
import random
import sys
import uuid

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
import planet  # noqa: E402

# ---- The application. An account is a balance in cents, and a stream of its entries.

LIBRARY = """#!lua name=ledger
local function post(account, id, cents)
    local version = redis.call('eappend', '{' .. account .. '}entries', 'ANY', id, 'entry', cents)
    return {version, redis.call('incrby', account, cents)}
end
redis.register_function('ledger_open', function(keys, args)
    return post(keys[1], 'opening', args[1])
end)
redis.register_function('ledger_pay', function(keys, args)
    -- An error would not undo the writes before it, so all checks come first.
    local cents = tonumber(args[2])
    if cents <= 0 or cents % 1 ~= 0 or keys[1] == keys[2] or redis.call('exists', keys[2]) == 0
        or tonumber(redis.call('get', keys[1]) or 0) < cents then return false end
    local id = args[1] .. ' from ' .. keys[1] .. ' at ' .. redis.call('time')[1]
    return {post(keys[1], id, -cents), post(keys[2], id, cents)}
end)
redis.register_function('ledger_sum', function(sum, entry) return (sum or 0) + entry.data end)"""


def open_account(db, account, cents):
    db.call("IDEMPOTENT", f"{{{account}}}opening", "FCALL", "ledger_open", 1, account, cents)


def pay(db, payment, payer, payee, cents):
    """Returns the number of the entry and the new balance of each account; None if refused."""
    return db.call("IDEMPOTENT", f"{{{payer}}}{payment}",
                   "FCALL", "ledger_pay", 2, payer, payee, payment, cents)


def balances(db, accounts):
    """Reads all accounts at one moment. A plain MGET would read each partition by itself."""
    said = db.call("EVAL_RO", "return redis.call('mget', unpack(KEYS))", len(accounts), *accounts)
    return dict(zip(accounts, map(int, said)))


def balance_as_of(db, account, moment):
    """The moment is a date such as 2027-01-31T23:59:59Z, or -10m, or the time of an entry."""
    folded = db.call("ESTATE", f"{{{account}}}entries", "ledger_sum", "AT", moment)
    return json.loads(planet.fields(folded)["state"] or "0")


# ---- The load

OPENING = 1000


def customer(db, other_db, accounts, paid):
    """Sends each payment twice, through two regions, as an impatient customer would."""
    while True:
        payment = uuid.uuid4().hex, *random.sample(accounts, 2), random.randint(1, 400)
        receipt = pay(db, *payment)
        pay(other_db, *payment)
        if receipt:
            paid.append((*payment[1:], receipt))
        yield bool(receipt)


def auditor(db, accounts, snapshots):
    while True:
        snapshots.append(balances(db, accounts))
        yield False


# ---- The check

def past_is_right(db, account, told):
    """Asks for the balance at the times of some entries. One commit gives several the same time."""
    entries = db.call("EREAD", f"{{{account}}}entries", 1, "COUNT", 1000)
    last_at = {entry["time"]: entry["version"]
               for entry in map(planet.fields, planet.fields(entries)["events"])}
    return all(balance_as_of(db, account, moment) == told.get(version)
               for moment, version in list(last_at.items())[::1 + len(last_at) // 6]
               if version < 1000)


def check(db, accounts, paid, snapshots):
    expected, told = dict.fromkeys(accounts, OPENING), {each: {1: OPENING} for each in accounts}
    for payer, payee, cents, receipt in paid:
        expected[payer] -= cents
        expected[payee] += cents
        for account, (version, balance) in zip((payer, payee), receipt):
            told[account][version] = balance
    now = balances(db, accounts)
    print(f"{len(paid)} payments, each sent twice; the balances are {list(now.values())}")
    return {
        "the total never changed, and no account was overdrawn":
            all(sum(each.values()) == OPENING * len(accounts) and min(each.values()) >= 0
                for each in [*snapshots, now]),
        "each payment was made once":
            now == expected,
        "the balance as of a date is the one on the receipt of that date":
            all(past_is_right(db, account, told[account]) for account in accounts),
    }


def main(seconds):
    planet.create("keyspaces", "ledger", level="strong", partitions=4)
    regions, bank = planet.regions(), uuid.uuid4().hex[:8]
    db, paid, snapshots = planet.Client("ledger", regions[0]), [], []
    db.call("FUNCTION", "LOAD", "REPLACE", LIBRARY)
    accounts = [f"{bank}:{name}" for name in ("ada", "bob", "cy", "dee", "eve")]
    for account in accounts:
        open_account(db, account, OPENING)
    customers = [customer(planet.Client("ledger", here), planet.Client("ledger", there),
                          accounts, paid) for here, there in zip(regions, regions[1:] + regions)]
    planet.load([*customers, auditor(db, accounts, snapshots)], seconds, "payments")
    planet.judge(check(db, accounts, paid, snapshots))


if __name__ == "__main__":
    main(planet.seconds(__doc__))
