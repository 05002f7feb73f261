using System.Text.RegularExpressions;

namespace Cluster.PgWire;

/// <summary>
/// The statements that concern only the session: settings and transaction blocks. Outside a block, each request is one transaction.
/// </summary>
internal sealed partial class SessionCommands(Settings settings, Prepared prepared, StatementRunner runner, Action<string> warn)
{
    private const int MaxLength = 1024;
    private const int MaxSavepoints = 10_000;

    /// <summary>The start of the transaction, which has no name, and its savepoints.</summary>
    private readonly List<(string? Name, Action Restore)> _marks = [];
    private bool _hasFailed;

    /// <summary>Whether the client has sent BEGIN.</summary>
    public bool IsInBlock { get; private set; }

    /// <summary>Whether the request may have more statements after the current one.</summary>
    public bool HasMore { get; set; }

    /// <summary>The transaction status in a ReadyForQuery message.</summary>
    public char Status => _hasFailed ? 'E' : IsInBlock ? 'T' : 'I';

    private bool ContinuesAfterStatement => IsInBlock || HasMore;

    public static bool Handles(Statement statement) => statement.Keyword
        is "" or "begin" or "start" or "commit" or "end" or "rollback" or "abort" or "savepoint" or "release" or "set" or "reset"
        or "discard" or "deallocate" or "close" or "unlisten" or "declare" or "move" or "listen" or "notify" or "prepare"
        or "execute" or "lock";

    /// <summary>Begins a transaction if there is none.</summary>
    public void Continue()
    {
        if (_marks.Count > 0)
            return;

        Mark(null);
        runner.BeginTransaction();
    }

    /// <summary>Commits the request's transaction. A block goes on.</summary>
    public Task EndRequestAsync(CancellationToken cancellationToken) =>
        IsInBlock ? Task.CompletedTask : EndTransactionAsync(commits: true, cancellationToken);

    /// <summary>Rolls the request's transaction back. A block waits for ROLLBACK.</summary>
    public Task FailAsync()
    {
        _hasFailed = IsInBlock;
        return IsInBlock || _marks.Count == 0 ? Task.CompletedTask : EndTransactionAsync(commits: false, CancellationToken.None);
    }

    public void CheckCanRun(Statement statement)
    {
        if (_hasFailed && statement.Keyword is not ("" or "commit" or "end" or "rollback" or "abort"))
            throw new PgException(SqlState.FailedTransaction, "An earlier statement of this transaction block failed. Send ROLLBACK.");
    }

    /// <summary>Refuses a write that the transaction cannot make, and decides whether it waits for the commit.</summary>
    public void BeginWrite()
    {
        if (settings.IsReadOnly)
            throw new PgException(SqlState.ReadOnly, "This session is read-only. Set default_transaction_read_only to off.");

        if (settings["transaction_read_only"] == "on")
            throw new PgException(SqlState.ReadOnly, "This transaction block is read-only. Begin one without READ ONLY.");

        if (settings.IsRepeatable)
            throw new PgException(SqlState.InTransaction, "A block with REPEATABLE READ cannot write. Use READ COMMITTED.");

        if (ContinuesAfterStatement && !runner.IsPostgres)
        {
            throw new PgException(
                SqlState.InTransaction,
                $"A transaction block can write only in the database {Translator.Database}. Connect to that, or turn on autocommit.");
        }

        runner.Transaction.StagesWrites = ContinuesAfterStatement || runner.Transaction.Staged is not null;
    }

    /// <summary>Answers SHOW for a setting. Returns null for other statements, such as SHOW TABLES.</summary>
    public ResultSet? Show(Statement statement) => (statement.Keyword == "show" ? NameOf(Words(statement)[1..]) : "") switch
    {
        "all" => new(
            [new("name", PgType.Text), new("setting", PgType.Text)],
            [.. settings.Values.Current.Keys.Order(StringComparer.OrdinalIgnoreCase).Select(key => new object[] { key, settings[key] })]),
        var given when Settings.NameOf(given) is { } name => new([new(name, PgType.Text)], [[settings[name]]]),
        _ => null,
    };

    /// <summary>Runs a statement, and returns its command tag.</summary>
    public async Task<string> RunAsync(Statement statement, CancellationToken cancellationToken)
    {
        var words = Words(statement);
        if (words is ["begin" or "start" or "commit" or "end" or "rollback" or "abort", "work" or "transaction", .. var rest])
            words = [words[0], .. rest];

        switch (words)
        {
            case ["begin" or "start", .. var modes]:
                Begin(modes);
                return "BEGIN";
            case ["commit" or "end" or "rollback" or "abort"]:
                var commits = words[0] is "commit" or "end" && !_hasFailed;
                if (!commits && !IsInBlock && runner.Transaction.Staged is null)
                    warn("There is no transaction block to roll back. Earlier requests stay committed.");

                await EndTransactionAsync(commits, cancellationToken);
                return commits ? "COMMIT" : "ROLLBACK";
            case ["savepoint", var name]:
                await runner.FlushAsync(cancellationToken);
                Mark(IsInBlock ? name : throw new PgException(SqlState.NoTransaction, "SAVEPOINT needs a transaction block."));
                break;
            case ["release", _] or ["release", "savepoint", _]:
                await runner.FlushAsync(cancellationToken);
                DropMarks(FindMark(words[^1]));
                break;
            case ["rollback", "to", _] or ["rollback", "to", "savepoint", _]:
                DropMarks(FindMark(words[^1]) + 1);
                _marks[^1].Restore();
                break;
            case ["set", "transaction", .. var modes]:
                SetReadOnly(ReadModes(modes));
                SetIsolation(modes, isLocal: ContinuesAfterStatement);
                break;
            case ["set", "session", "characteristics", "as", "transaction", .. var modes]:
                SetIsolation(modes, isLocal: false);
                settings.Set("default_transaction_read_only", ReadModes(modes) ?? settings.IsReadOnly ? "on" : "off", isLocal: false);
                break;
            case [] or ["set", "session", "authorization", "default"] or ["unlisten", _] or ["discard", "plans" or "sequences" or "temp"]:
                // Connection pools reset these, and a session has none of them.
                break;
            case ["set", "local", ..] when !ContinuesAfterStatement:
                warn("SET LOCAL has no effect outside a transaction block.");
                break;
            case ["set", var scope, ..]:
                Set(words[(scope is "session" or "local" ? 2 : 1)..], scope == "local");
                break;
            case ["reset", "all"]:
                settings.ResetAll();
                break;
            case ["reset", .. var name]:
                settings.Set(NameOf(name), null, isLocal: false);
                break;
            case ["discard", "all"]:
                settings.ResetAll();
                prepared.Statements.Clear();
                prepared.Portals.Clear();
                return "DISCARD ALL";
            case ["deallocate", "all"] or ["deallocate", "prepare", "all"]:
                prepared.Statements.Clear();
                return "DEALLOCATE ALL";
            case ["deallocate", _] or ["deallocate", "prepare", _]:
                prepared.FindStatement(words[^1]);
                prepared.Statements.Remove(words[^1]);
                break;
            case ["close", "all"]:
                prepared.Portals.Clear();
                return "CLOSE CURSOR ALL";
            case ["close", var cursor]:
                prepared.FindPortal(cursor);
                prepared.Portals.Remove(cursor);
                return "CLOSE CURSOR";
            default:
                throw new PgException(
                    SqlState.NotSupported,
                    $"This {words[0].ToUpperInvariant()} statement is not supported. To prepare a statement, use the driver.");
        }

        return statement.Keyword.ToUpperInvariant();
    }

    private static string[] Words(Statement statement) => statement.Text.Length <= MaxLength
        ? [.. Tokens.Of(statement.Text).Select(token => token.Value)]
        : throw new PgException(
            SqlState.NotSupported, $"A {statement.Keyword.ToUpperInvariant()} statement of over {MaxLength} characters is not supported.");

    private static string NameOf(string[] words) => words switch
    {
        ["time", "zone"] => "timezone",
        ["transaction", "isolation", "level"] => "transaction_isolation",
        _ => string.Join(' ', words),
    };

    /// <summary>Validates transaction modes. Returns whether they specify read-only, or null if they specify no access mode.</summary>
    private static bool? ReadModes(string[] words)
    {
        var modes = string.Join(' ', words);
        if (!Modes().IsMatch(modes))
        {
            throw new PgException(
                SqlState.NotSupported, $"The transaction mode '{modes}' is not supported. Use READ COMMITTED or REPEATABLE READ.");
        }

        return words.Contains("only") ? true : words.Contains("write") ? false : null;
    }

    private void Begin(string[] modes)
    {
        // A refused mode opens no block.
        var isReadOnly = ReadModes(modes);
        SetIsolation(modes, isLocal: true);
        IsInBlock = true;
        SetReadOnly(isReadOnly);
    }

    private void SetIsolation(string[] modes, bool isLocal)
    {
        if (modes.Contains("isolation"))
            settings.Set("transaction_isolation", modes.Contains("repeatable") ? "repeatable read" : "read committed", isLocal);
    }

    private void SetReadOnly(bool? isReadOnly)
    {
        if (ContinuesAfterStatement && isReadOnly is { } given)
            settings.Set("transaction_read_only", given ? "on" : "off", isLocal: true);
        else if (isReadOnly == true)
            throw new PgException(SqlState.NoTransaction, "SET TRANSACTION READ ONLY needs a transaction block. Send BEGIN first.");
    }

    private void Set(string[] words, bool isLocal)
    {
        var (name, value) = words switch
        {
            ["time", "zone", "local"] => ("timezone", new[] { "default" }),
            ["time", "zone", "interval", var offset, "hour", "to", "minute"] => ("timezone", ["interval ", offset]),
            ["time", "zone", .. var zone] => ("timezone", zone),
            ["names", .. var encoding] => ("client_encoding", encoding),
            ["schema", .. var schema] => ("search_path", schema),
            [var setting, "=" or "to", .. var given] => (setting, given),
            _ => throw new PgException(SqlState.NotSupported, $"SET {string.Join(' ', words)} is not supported. Use SET name = value."),
        };
        settings.Set(name, value is ["default"] ? null : string.Concat(value), isLocal);
    }

    private async Task EndTransactionAsync(bool commits, CancellationToken cancellationToken)
    {
        try
        {
            if (commits)
                await runner.CommitBlockAsync(cancellationToken);

            End(commits);
        }
        catch (PgException)
        {
            End(commits: false);
            throw;
        }
        finally
        {
            await runner.Transaction.EndAsync();
        }
    }

    private void End(bool commits)
    {
        if (!commits)
            _marks[0].Restore();

        settings.Values = (settings.Values.Lasting, settings.Values.Lasting);
        prepared.EndTransaction(commits);
        _marks.Clear();
        IsInBlock = false;
    }

    private void Mark(string? name)
    {
        if (_marks.Count > MaxSavepoints)
            throw new PgException(SqlState.LimitExceeded, $"A transaction block can have {MaxSavepoints:N0} savepoints. Release some.");

        var (values, staged) = (settings.Values, runner.Transaction.Staged);
        _marks.Add((name, () => (settings.Values, runner.Transaction.Staged, _hasFailed) = (values, staged, false)));
    }

    private int FindMark(string name) => _marks.FindLastIndex(mark => mark.Name == name) is >= 0 and var index
        ? index
        : throw new PgException(SqlState.UnknownSavepoint, $"The savepoint \"{name}\" does not exist.");

    private void DropMarks(int from) => _marks.RemoveRange(from, _marks.Count - from);

    [GeneratedRegex("^((isolation level (read (un)?committed|repeatable read)|read only|read write|(not )?deferrable)[ ,]*)*$")]
    private static partial Regex Modes();
}
