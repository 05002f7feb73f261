using System.Diagnostics;
using System.Globalization;
using Cluster.Formats;
using Cluster.Silo.Files;
using Cluster.Silo.Storage.Log;
using Cluster.Silo.Stores;
using Cluster.Sql;

namespace Cluster.Silo.Sql.Statements;

/// <summary>Runs an attempt at a statement, and reports how it ended.</summary>
internal sealed class StatementRunner(
    TableStatements tables, ChangeStatements changes, CatalogStatements catalog, FileStatements files, ILocalSiloDetails silo,
    TimeProvider time, IStreamStatements? streams = null)
{
    /// <summary>Formats a count for a message, such as "1,200 rows".</summary>
    public static string Count(long count, string noun) =>
        string.Create(CultureInfo.InvariantCulture, $"{count:N0} {noun}{(count == 1 ? "" : "s")}");

    /// <exception cref="AccessDeniedException">The program may not write there.</exception>
    public async Task<StatementProgress> RunAsync(StatementAttempt attempt, CancellationToken cancellationToken)
    {
        var start = time.GetTimestamp();
        try
        {
            var result = attempt.Order.Purpose == StatementPurpose.Execute
                ? await ExecuteAsync(attempt, cancellationToken).ConfigureAwait(false)
                : await files.ExportAsync(attempt, cancellationToken).ConfigureAwait(false);
            var duration = time.GetElapsedTime(start);
            return new StatementProgress(attempt.Id)
            {
                Result = result with { Warnings = attempt.Warnings, Plan = attempt.Plan, Silo = silo.Name, Duration = duration },
            };
        }
        catch (Exception e) when (e is SqlFailedException or TableException or ResultException)
        {
            return new StatementProgress(attempt.Id) { Error = e.Message };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            var isTransient = e is StoreException { IsTransient: true } or StoreException { IsFull: true }
                || (e is IOException disk && LogFullException.Describes(disk));
            return new StatementProgress(attempt.Id) { Error = e.Message, IsInDoubt = attempt.IsPermitted, IsTransient = isTransient };
        }
    }

    private async Task<SqlStatementResult> ExecuteAsync(StatementAttempt attempt, CancellationToken cancellationToken)
    {
        var statement = StatementParser.Parse(attempt.Order.Question);
        var name = statement switch
        {
            CreateTable table => table.Name,
            AttachTable attached => attached.Name,
            CreateView view => view.Name,
            RenameTable renamed => renamed.NewName,
            DropName { IsView: true } dropped => dropped.Name,
            _ => null,
        };
        if (name is not null && streams is not null)
            await streams.ThrowIfStreamAsync(name, cancellationToken).ConfigureAwait(false);

        var running = statement switch
        {
            StreamStatement => streams?.RunAsync(attempt, cancellationToken)
                ?? throw new SqlFailedException("This silo runs no streams. Set it up with AddCluster."),
            CreateTable create => catalog.UnlessKeptAsync(
                create.Name, create.IfExists, attempt, () => tables.CreateAsync(create, attempt, cancellationToken), cancellationToken),
            AttachTable attach => catalog.UnlessKeptAsync(
                attach.Name, attach.IfExists, attempt, () => catalog.AttachAsync(attach, attempt, cancellationToken), cancellationToken),
            CreateView view => catalog.UnlessKeptAsync(
                view.Name, view.IfExists, attempt, () => catalog.CreateViewAsync(view, attempt, cancellationToken), cancellationToken),
            RowChange change => changes.ChangeAsync(change, attempt, cancellationToken),
            AddColumn add => changes.AddColumnAsync(add, attempt, cancellationToken),
            RestoreTable restore => changes.RestoreAsync(restore, attempt, cancellationToken),
            RenameTable rename => catalog.RenameAsync(rename, attempt, cancellationToken),
            DropName drop => catalog.DropAsync(drop, attempt, cancellationToken),
            CopyRows copy => files.CopyAsync(copy, attempt, cancellationToken),
            OptimizeTable optimize => tables.OptimizeAsync(optimize, attempt, cancellationToken),
            VacuumTable vacuum => tables.VacuumAsync(vacuum, attempt, cancellationToken),
            _ => throw new UnreachableException(),
        };
        return await running.ConfigureAwait(false) with { Command = statement.Command };
    }
}
