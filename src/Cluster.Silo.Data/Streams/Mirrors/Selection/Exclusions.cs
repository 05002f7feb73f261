using System.IO.Enumeration;
using System.Text.RegularExpressions;
using Cluster.Silo.Streams.Inputs.Changes;
using Cluster.Silo.Streams.Inputs.Postgres;
using Cluster.Streams;
using Npgsql;

namespace Cluster.Silo.Streams.Mirrors.Selection;

/// <summary>A table's ID and its names, without quotes.</summary>
internal sealed record SourceName(uint Id, string Schema, string Table)
{
    public static bool Matches(string pattern, string name) =>
        MirrorPlan.IsSame(pattern, name) || FileSystemName.MatchesSimpleExpression(pattern, name);

    /// <summary>Whether a pattern names a column of this table, or the table itself if <paramref name="column"/> is null.</summary>
    public bool IsNamedBy(NamePattern pattern, string? column) => pattern.Schema == Schema && Matches(pattern.Table, Table)
        && (pattern.Column is null || column is null ? pattern.Column == column : Matches(pattern.Column, column));
}

/// <summary>A table cannot be copied without a column that is left out.</summary>
internal sealed class LeftOutKeyException(string message) : ClusterException(message);

/// <summary>Decides which tables and columns a mirror leaves out. It remembers their numbers, so that no rename brings them in.</summary>
internal sealed partial class Exclusions(MirrorOutput output, LeftOutName[] earlier)
{
    private readonly HashSet<LeftOutName> _known = [.. output.LeftOut, .. earlier];

    public LeftOutName[] Known => [.. _known];

    /// <summary>A table that only a <c>*</c> covers is copied once it has another name, as when tmp_orders replaces orders.</summary>
    public bool LeavesOut(SourceName table)
    {
        var patterns = Array.FindAll(output.Excluded, pattern => table.IsNamedBy(pattern, null));
        if (Array.Exists(patterns, pattern => MirrorPlan.IsSame(pattern.Table, table.Table)))
            _known.Add(new(table.Id));

        return patterns.Length > 0 || _known.Contains(new(table.Id));
    }

    /// <summary>Returns a table with only the columns to copy.</summary>
    /// <exception cref="LeftOutKeyException">A column of its key is left out.</exception>
    public ReplicatedTable Apply(SourceName name, ReplicatedTable table)
    {
        // Another table may have taken the name since it was read.
        name = name with { Id = table.Relations[0].Id };
        var leftOut = table.Columns.Where(read => LeavesOut(name, read.Number, read.Column)).ToList();

        // A generated column can reveal its inputs, even after DROP EXPRESSION.
        var derived = (
            from read in table.Columns
            from input in leftOut
            where read.Generation?.Inputs.Contains(input.Column.Name) == true
            select new LeftOutName(name.Id, read.Number, read.Column.Name, IsGuess(name.Id, input.Number))).ToList();
        _known.UnionWith(derived);
        var kept = Array.FindAll(table.Columns, read => !leftOut.Contains(read) && !derived.Exists(one => one.Number == read.Number));
        if (table.Keys.Except(kept).FirstOrDefault() is not { } key)
            return table with { Columns = kept };

        throw new LeftOutKeyException($"A copy of {table.Table.Quoted} needs its key {key.Column.Name}, " + (IsGuess(name.Id, key.Number)
            ? $"whose name suggests a secret. To copy it, use include = ['{name.Table}.{key.Column.Name}'], or --include."
            : "which is excluded. Exclude the whole table, or only other columns."));
    }

    /// <summary>Whether a column that is left out only has a name that suggests a secret.</summary>
    public bool IsGuess(uint table, int column) => !_known.Any(one => one.Table == table && one.Number == column && !one.IsGuess);

    /// <summary>A table that replaces another leaves out the columns of the same names.</summary>
    public void Inherit(uint replaced, uint table) => _known.UnionWith(
        [.. _known.Where(one => one.Table == replaced && one.Column is not null).Select(one => one with { Table = table, Number = -1 })]);

    /// <summary>Forgets the tables that no longer exist, unless a copy still waits for their replacement.</summary>
    public async Task PruneAsync(NpgsqlConnection connection, IEnumerable<uint> copied, CancellationToken cancellationToken)
    {
        var existing = await connection.QueryAsync(
            "SELECT oid FROM pg_class WHERE oid = ANY($1::oid[])", [_known.Select(one => (long)one.Table).ToArray()], cancellationToken);
        var kept = existing.Select(row => (uint)row[0]!).Concat(copied).ToHashSet();
        _known.RemoveWhere(one => !kept.Contains(one.Table));
    }

    /// <summary>Other types, as of <c>has_password</c> or <c>max_token</c>, hold no secret.</summary>
    private static bool LooksSecret(PostgresColumn column) => SecretName().IsMatch(column.Name)
        && column.Type is "text" or "character varying" or "bpchar" or "citext" or "bytea" or "uuid";

    [GeneratedRegex(
        "(password|passwd|passphrase|secret|token|(api|private|secret|access)_?key)(_?(hash|digest|encrypted|salt))?$",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex SecretName();

    private bool LeavesOut(SourceName table, int number, PostgresColumn column)
    {
        var before = _known.Where(one => one.Table == table.Id && (one.Number == number || one.Column == column.Name)).ToList();
        var isExcluded = before.Exists(one => !one.IsGuess) || Array.Exists(output.Excluded, NamesIt);
        var isSuspect = before.Count > 0 || (output.LeavesOutSecrets && LooksSecret(column));
        var isLeftOut = isExcluded || (isSuspect && !Array.Exists(output.Included, NamesIt));
        if (isLeftOut)
            _known.Add(new(table.Id, number, column.Name, IsGuess: !isExcluded));

        return isLeftOut;

        bool NamesIt(NamePattern pattern) => table.IsNamedBy(pattern, column.Name);
    }
}
