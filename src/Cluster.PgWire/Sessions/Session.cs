namespace Cluster.PgWire;

/// <summary>Answers the messages of a client that has logged in: the simple and the extended query protocol.</summary>
internal sealed partial class Session
{
    private readonly Prepared _prepared;
    private readonly MessageWriter _writer;
    private readonly Settings _settings;
    private readonly SessionCommands _commands;
    private readonly StatementRunner _runner;
    private readonly HashSet<string> _notices = [];
    private Func<Task<(char Type, ByteReader Body)>>? _receive;
    private (char Type, ByteReader Body)? _next;
    private bool _isIdle;
    private bool _skipsToSync;

    public Session(IPgBackend backend, Login login, Prepared prepared, MessageWriter writer, TimeProvider time)
    {
        _prepared = prepared;
        _writer = writer;
        _settings = new Settings(login.Startup, writer.Warn, backend.FindZone);
        _runner = new StatementRunner(backend, login, _settings, Warn, time);
        _commands = new SessionCommands(_settings, _prepared, _runner, Warn);
    }

    private bool WantsNotices => _settings["client_min_messages"] is not ("warning" or "error");

    /// <inheritdoc cref="StatementRunner.Cancel"/>
    public void Cancel() => _runner.Cancel();

    /// <summary>Runs until the client sends Terminate. An open transaction block then has no effect.</summary>
    /// <exception cref="PgException">The connection cannot continue.</exception>
    public async Task RunAsync(Stream input, int maxMessageBytes, CancellationToken cancellationToken)
    {
        try
        {
            await ReceiveAsync(input, maxMessageBytes, cancellationToken);
        }
        finally
        {
            await _runner.Transaction.EndAsync();
        }
    }

    private async Task ReceiveAsync(Stream input, int maxMessageBytes, CancellationToken cancellationToken)
    {
        await ReadyAsync(cancellationToken);
        _receive = ClientMessage.ReaderOf(input, maxMessageBytes, cancellationToken);
        while (await NextAsync() is (not 'X' and var type, var body))
        {
            // The rest of a COPY that has failed.
            if (type is 'd' or 'c' or 'f')
                continue;

            if (!"QPBDECHSF".Contains(type))
                throw ByteReader.Malformed($"its type is {(int)type}");

            if (_isIdle)
            {
                _isIdle = false;
                _runner.BeginRequest();
            }

            _skipsToSync &= type != 'S';
            if (!_skipsToSync)
                await AnswerAsync(type, body, cancellationToken);
        }
    }

    private async Task<(char Type, ByteReader Body)> NextAsync()
    {
        var message = _next ?? await _receive!();
        _next = null;
        return message;
    }

    private async Task AnswerAsync(char type, ByteReader body, CancellationToken cancellationToken)
    {
        var endsRequest = type is 'Q' or 'S' or 'F';
        try
        {
            _commands.Continue();
            await HandleAsync(type, body, cancellationToken);
            if (endsRequest)
                await _commands.EndRequestAsync(cancellationToken);
        }
        catch (PgException e) when (!e.IsFatal)
        {
            var isImplied = e.State == SqlState.InTransaction && !_commands.IsInBlock;
            _writer.Error(e, isImplied ? "\nThe statements of one request form such a block. Send them one at a time." : "");
            await _commands.FailAsync();
            _skipsToSync = !endsRequest;
        }

        if (endsRequest)
        {
            await ReadyAsync(cancellationToken);
        }
        else if (type == 'H' || _skipsToSync || _writer.IsFull)
        {
            _prepared.Recount();
            await _writer.FlushAsync(cancellationToken);
        }
    }

    private async Task HandleAsync(char type, ByteReader body, CancellationToken cancellationToken)
    {
        switch (type)
        {
            case 'Q':
                await QueryAsync(body, cancellationToken);
                break;
            case 'P':
                Parse(body);
                break;
            case 'B':
                await BindAsync(body, cancellationToken);
                break;
            case 'D':
                await DescribeAsync(body, cancellationToken);
                break;
            case 'E':
                var (portal, maxRows) = (body.String(), body.Int32());
                body.End();

                // A client awaits no response before it has sent Sync or Flush.
                _next = await NextAsync();
                _commands.HasMore = _next.Value.Type != 'S';
                await ExecuteAsync(portal, maxRows, cancellationToken);
                break;
            case 'C':
                var (isPortal, name) = ReadTarget(body);
                _ = isPortal ? _prepared.Portals.Remove(name) : _prepared.Statements.Remove(name);
                _writer.Begin('3').End();
                break;
            case 'F':
                throw new PgException(SqlState.NotSupported, "Function calls and large objects are not supported. Use SELECT.");
            default:
                body.End();
                break;
        }
    }

    private async Task QueryAsync(ByteReader body, CancellationToken cancellationToken)
    {
        var text = body.String();
        body.End();
        _prepared.Statements.Remove("");
        var statements = Statement.Split(text).ToList();
        foreach (var statement in statements)
        {
            _commands.Continue();
            _commands.HasMore = statement != statements[^1];
            var portal = new Portal(statement, [], Formats.Text, 0);
            _prepared.Add("", portal);
            if (await OpenAsync(portal, null, cancellationToken) is { } columns)
                WriteColumns(columns, Formats.Text);

            await ExecuteAsync("", 0, cancellationToken);
            if (_writer.IsFull)
                await _writer.FlushAsync(cancellationToken);
        }
    }

    private void Parse(ByteReader body)
    {
        var name = body.String();
        if (name.Length == 0)
        {
            // If this message fails, a later Bind must not use the previous unnamed statement.
            _prepared.Statements.Remove(name);
        }

        var (text, oids) = (body.String(), body.List(body.Int32));
        body.End();
        if (Statement.Split(text).Take(2).ToList() is not [var statement])
            throw new PgException(SqlState.SyntaxError, "A prepared statement cannot have several commands. Send them one by one.");

        statement.Declare(oids, infers: !_runner.IsPostgres);
        _prepared.Add(name, statement);
        _writer.Begin('1').End();
    }

    private async Task BindAsync(ByteReader body, CancellationToken cancellationToken)
    {
        var (bytes, name, statement) = (body.Remaining, body.String(), _prepared.FindStatement(body.String()));
        var (formats, values, results) = (new Formats(body.List(body.Int16)), body.List(body.Value), new Formats(body.List(body.Int16)));
        body.End();
        formats.Check(values.Count);
        if (values.Count != statement.Types.Count)
            throw ByteReader.Malformed($"it has {values.Count} parameters, and the statement needs {statement.Types.Count}");

        var binary = values.Index().Where(one => one.Item is not null && statement.Types[one.Index] is null && formats.IsBinary(one.Index))
            .ToDictionary(one => one.Index, one => one.Item!.Rest);
        if (binary.Count > 0)
            await _runner.InferBinaryTypesAsync(statement, binary, cancellationToken);

        var parameters = statement.Types.Select((type, i) => Parameter.Of(i, type, values[i] switch
        {
            null => null,
            var value when formats.IsBinary(i) => BinaryFormat.ToText(value, type ?? PgType.Text),
            var value => value.Text(value.Remaining),
        })).ToList();
        _prepared.Add(name, new Portal(statement, parameters, results, bytes));
        _writer.Begin('2').End();
    }

    private async Task DescribeAsync(ByteReader body, CancellationToken cancellationToken)
    {
        var (isPortal, name) = ReadTarget(body);
        if (isPortal)
        {
            // Only running a query gives its final types: a late row can widen a column of a CSV file.
            var portal = _prepared.FindPortal(name);
            WriteColumns(portal.Statement.Described = await OpenAsync(portal, null, cancellationToken), portal.Formats);
            return;
        }

        var statement = _prepared.FindStatement(name);
        _commands.CheckCanRun(statement);
        if (!HasRows(statement))
            await _runner.InferTypesAsync(statement, cancellationToken);

        statement.Described = HasRows(statement)
            ? OwnRows(statement)?.Columns ?? await _runner.DescribeAsync(statement, cancellationToken)
            : null;
        statement.HasReportedTypes = true;
        _writer.Begin('t').Int16(statement.Types.Count);
        statement.Types.ForEach(type => _writer.Int32((type ?? PgType.Text).Oid));
        _writer.End();

        // The scale of a decimal can depend on the values of the parameters.
        var columns = statement.Described?.Select(column => statement.Types.Count > 0 ? column with { Modifier = -1 } : column);
        WriteColumns(columns?.ToList(), Formats.Text);
    }

    /// <summary>Runs a portal's query if it has not run yet. Returns its columns, or null if the statement is not a query.</summary>
    private async Task<IReadOnlyList<PgColumn>?> OpenAsync(
        Portal portal, IReadOnlyList<PgColumn>? expected, CancellationToken cancellationToken)
    {
        _commands.CheckCanRun(portal.Statement);
        if (portal.Columns is null && HasRows(portal.Statement))
            portal.Open(OwnRows(portal.Statement) ?? await RunQueryAsync(portal.Statement, portal, cancellationToken), expected);

        return portal.Columns;
    }

    /// <summary>The rows of a statement that the session answers by itself, or null.</summary>
    private ResultSet? OwnRows(Statement statement) => statement.Keyword == "fetch" ? Fetch(statement) : _commands.Show(statement);

    private async Task<ResultSet> RunQueryAsync(Statement query, Portal owner, CancellationToken cancellationToken)
    {
        _prepared.CheckMemory();
        var result = await _runner.QueryAsync(query, owner.Parameters, cancellationToken);
        _prepared.Keep(owner, result);
        NotifyOfDialect(owner, result.Columns);
        return result;
    }

    /// <summary>Names each difference from PostgreSQL once in a session.</summary>
    private void NotifyOfDialect(Portal portal, IReadOnlyList<PgColumn> columns)
    {
        if (!_runner.IsPostgres && WantsNotices && !CatalogQuery.Applies(portal.Statement))
            DialectNotices.For(portal.Statement, portal.Parameters, columns).Where(_notices.Add).ToList().ForEach(_writer.Notify);
    }

    private async Task ExecuteAsync(string name, int maxRows, CancellationToken cancellationToken)
    {
        var portal = _prepared.FindPortal(name);
        try
        {
            if (await OpenAsync(portal, portal.Statement.Described, cancellationToken) is not null)
            {
                await SendRowsAsync(portal, maxRows, cancellationToken);
                return;
            }

            portal.Tag ??= await RunCommandAsync(portal, cancellationToken);
            (portal.Tag.Length == 0 ? _writer.Begin('I') : _writer.Begin('C').String(portal.Tag)).End();
        }
        catch (PgException)
        {
            // Otherwise a fetch after ROLLBACK TO would skip the row that failed.
            _prepared.Portals.Remove(name);
            if (portal is { Statement.Keyword: "fetch", Columns: not null })
                _prepared.Portals.Remove(Tokens.Of(portal.Statement.Text).Last().Value);

            throw;
        }
    }

    private async Task<string> RunCommandAsync(Portal portal, CancellationToken cancellationToken)
    {
        // Pools validate a connection with an empty query.
        var statement = portal.Statement;
        if (statement.Keyword is "")
            await _runner.AuthorizeAsync(cancellationToken);

        if (SessionCommands.Handles(statement))
        {
            return statement.Keyword switch
            {
                "declare" => await DeclareAsync(portal, cancellationToken),
                "move" => $"MOVE {Move(statement)}",
                _ => await _commands.RunAsync(statement, cancellationToken),
            };
        }

        var copy = CopyCommand.Parse(statement);
        if (copy?.Query is not null)
            return await CopyOutAsync(copy, portal, cancellationToken);

        _commands.BeginWrite();
        if (Absent.IndexedTable(statement) is { } table)
            return await SkipIndexAsync(table, cancellationToken);

        var tag = await (copy is null
            ? _runner.WriteAsync(statement, portal.Parameters, cancellationToken)
            : CopyInAsync(copy, cancellationToken));
        NotifyOfDialect(portal, []);
        if (_runner.IsPostgres && tag == "CREATE STREAM")
            Warn("A stream's query is in DuckDB's SQL, in which for example 7 / 2 is 3.5.");

        // Some drivers expect a failure in place of a statement's response, and not after the last one.
        if (!_commands.HasMore)
            await _commands.EndRequestAsync(cancellationToken);

        return tag;
    }

    private async Task<string> SkipIndexAsync(string table, CancellationToken cancellationToken)
    {
        await _runner.DescribeTableAsync(table, cancellationToken);
        if (WantsNotices)
            _writer.Notify(Absent.IndexNotice);

        return "CREATE INDEX";
    }

    private async Task SendRowsAsync(Portal portal, int maxRows, CancellationToken cancellationToken)
    {
        for (long sent = 0; maxRows <= 0 || sent < maxRows; sent++)
        {
            if (portal.NextRow() is not { } row)
            {
                var tag = portal.Statement.Keyword switch { "show" => "SHOW", "fetch" => $"FETCH {sent}", _ => $"SELECT {sent}" };
                _writer.Begin('C').String(tag).End();
                return;
            }

            Portal.WriteValues(_writer.Begin('D'), row, portal.Columns!, portal.Formats).End();
            await FlushIfFullAsync(cancellationToken);
        }

        _writer.Begin('s').End();
    }

    private async ValueTask FlushIfFullAsync(CancellationToken cancellationToken)
    {
        if (_writer.IsFull)
        {
            await _writer.FlushAsync(cancellationToken);
            _runner.ThrowIfCanceled();
        }
    }

    private void WriteColumns(IReadOnlyList<PgColumn>? columns, Formats formats)
    {
        if (columns is null)
        {
            _writer.Begin('n').End();
            return;
        }

        if (columns.Count > short.MaxValue)
            throw new PgException(SqlState.LimitExceeded, $"A result can have {short.MaxValue:N0} columns. Select fewer.");

        _writer.Begin('T').Int16(columns.Count);
        foreach (var (i, (name, type, modifier)) in columns.Index())
            _writer.String(name).Int32(0).Int16(0).Int32(type.Oid).Int16(type.Length).Int32(modifier).Int16(formats.IsBinary(i) ? 1 : 0);

        _writer.End();
    }

    private ValueTask ReadyAsync(CancellationToken cancellationToken)
    {
        _prepared.Recount();
        _isIdle = true;
        _settings.Report(_writer);
        _writer.Begin('Z').Byte(_commands.Status).End();
        return _writer.FlushAsync(cancellationToken);
    }

    private bool HasRows(Statement statement) => !SessionCommands.Handles(statement) && !_runner.Writes(statement);

    private void Warn(string message)
    {
        if (_settings["client_min_messages"] != "error")
            _writer.Warn(message);
    }

    private static (bool IsPortal, string Name) ReadTarget(ByteReader body)
    {
        var (kind, name) = ((char)body.Byte(), body.String());
        body.End();
        return kind is 'P' or 'S' ? (kind == 'P', name) : throw ByteReader.Malformed("it names neither a portal nor a statement");
    }
}
