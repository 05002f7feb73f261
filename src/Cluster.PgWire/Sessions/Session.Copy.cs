namespace Cluster.PgWire;

/// <summary>The sub-protocol of COPY.</summary>
internal sealed partial class Session
{
    private async Task<string> CopyOutAsync(CopyCommand copy, Portal portal, CancellationToken cancellationToken)
    {
        var result = await RunQueryAsync(copy.Query!, portal, cancellationToken);
        var (columns, count) = (result.Columns, 0L);
        copy.Begin(_writer, columns.Count);
        if (copy.HasHeader && !copy.IsBinary)
            _writer.Begin('d').Text(copy.Line(columns.Select(column => column.Name))).End();

        foreach (var row in result.Rows)
        {
            if (copy.IsBinary)
                Portal.WriteValues(BeginBinary(), row, columns, new([1]));
            else
                _writer.Begin('d').Text(copy.Line(row.Select((value, i) => value is null ? null : TextFormat.Of(value, columns[i].Type))));

            _writer.End();
            count++;
            await FlushIfFullAsync(cancellationToken);
        }

        if (copy.IsBinary)
            BeginBinary().Int16(-1).End();

        _writer.Begin('c').End();
        portal.Release();
        return $"COPY {count}";

        // Drivers expect the header in the message of the first row.
        MessageWriter BeginBinary() => count > 0 ? _writer.Begin('d') : _writer.Begin('d').Bytes(CopyCommand.Signature).Int64(0);
    }

    private async Task<string> CopyInAsync(CopyCommand copy, CancellationToken cancellationToken)
    {
        var columns = Translator.Choose(await _runner.DescribeTableAsync(copy.Table!, cancellationToken), copy.Columns);
        using var load = new CopyLoad(copy, columns);

        // Refuse a column's type before the client sends its rows.
        _ = load.Insert("");
        copy.Begin(_writer, columns.Count);
        await _writer.FlushAsync(cancellationToken);
        while (await NextAsync() is (not 'c' and var type, var body))
        {
            _runner.ThrowIfCanceled();
            await (type switch
            {
                'd' => load.AddAsync(body.Bytes(body.Remaining), cancellationToken),
                'H' or 'S' => Task.CompletedTask,
                'f' => throw new PgException(SqlState.Canceled, $"The client has given up the COPY: {body.String()}"),
                _ => throw ByteReader.Malformed($"its type is {(int)type} during a COPY").AsFatal(),
            });
        }

        return $"COPY {await _runner.LoadAsync(load, cancellationToken)}";
    }
}
