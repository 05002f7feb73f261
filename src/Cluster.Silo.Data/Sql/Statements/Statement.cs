using Cluster.Sql;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Statements;

/// <summary>A parsed statement that writes.</summary>
/// <param name="Command">See <see cref="SqlStatementResult.Command"/>.</param>
internal abstract record Statement(string Command);

/// <summary>The behavior of CREATE if the name already exists.</summary>
internal enum IfExists
{
    Fail,
    Replace,
    Keep,
}

/// <summary>Creates a table from a query. A list of column definitions becomes a query without rows.</summary>
internal sealed record CreateTable(string Name, IfExists IfExists, string? Location, SqlQuestion Query, QueryOutput Output)
    : Statement("CREATE TABLE")
{
    public IReadOnlyList<string> NotNull { get; init; } = [];
}

/// <summary>Adds an existing table in a store to the catalog.</summary>
internal sealed record AttachTable(string Name, IfExists IfExists, string Location) : Statement("CREATE TABLE");

internal sealed record CreateView(string Name, IfExists IfExists, SqlQuestion Query) : Statement("CREATE VIEW");

internal sealed record InsertRows(SqlQuestion Query, QueryOutput Output);

/// <summary>Adds a column with the type of a query without rows.</summary>
internal sealed record AddColumn(string Name, string Column, SqlQuestion Type, bool MayExist) : Statement("ALTER TABLE");

internal sealed record RenameTable(string Name, string NewName) : Statement("ALTER TABLE");

/// <summary>Has either a version, or an expression for a time.</summary>
internal sealed record RestoreTable(string Name, long? Version, SqlQuestion? Time) : Statement("RESTORE");

internal sealed record DropName(string Name, bool IsView, bool MayBeAbsent) : Statement(IsView ? "DROP VIEW" : "DROP TABLE");

internal sealed record CopyRows(string Path, SqlQuestion Query, QueryOutput Output) : Statement("COPY");

internal sealed record OptimizeTable(string Name) : Statement("OPTIMIZE");

internal sealed record VacuumTable(string Name, TimeSpan? Retention) : Statement("VACUUM");

/// <summary>CREATE, ALTER or DROP STREAM, which <see cref="IStreamStatements"/> parses further.</summary>
internal sealed record StreamStatement(string Verb) : Statement($"{Verb} STREAM");
