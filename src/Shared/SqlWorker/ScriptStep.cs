namespace Cluster.Sql.Protocol;

/// <summary>
/// A step of a script: several queries that a worker runs on one connection. They read only the files that the silo has put into
/// <see cref="WorkerRequest.StoredFolder"/>. The answer is a JSON list with a number or null for each step.
/// </summary>
/// <param name="Kind">The operation.</param>
/// <param name="Name">The table or the file that it makes.</param>
/// <param name="Text">One query, or the names of files with spaces between them.</param>
internal sealed record ScriptStep(ScriptStepKind Kind, string Name, string Text)
{
    /// <summary>The folder of the files that a script writes, below that of its inputs.</summary>
    public const string Outputs = "out";
}

internal enum ScriptStepKind
{
    /// <summary>Defines a view of some <see cref="RowsFile"/>s.</summary>
    Files,

    /// <summary>Defines or replaces a view.</summary>
    View,

    /// <summary>Keeps the query's rows for later steps.</summary>
    Table,

    /// <summary>Writes a <see cref="RowsFile"/>.</summary>
    Rows,

    /// <summary>Writes JSON lines.</summary>
    Lines,

    /// <summary>Returns the query's single BIGINT value.</summary>
    Number,
}
