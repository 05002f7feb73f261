using System.Text.Json;
using Cluster.Silo.Sql.Statements;
using Cluster.Silo.Tables;

namespace Cluster.Silo.Streams.Outputs;

/// <summary>
/// Lets a transaction take several epochs while readers see none of it. Until its end, each commit only lists the table's future files in
/// a setting.
/// </summary>
internal static class StagedFiles
{
    private const string Setting = LogState.StagedSetting;

    /// <summary>The table's own retention of files, while a longer one protects the staged files.</summary>
    private const string OwnRetention = "cluster.mirror.retention";

    public static bool ExistIn(TableSnapshot table) => table.State.HasStagedFiles;

    /// <summary>Applies a change to the staged files, if there are any. Then stages the result, or makes it the table's.</summary>
    public static async Task ChangeAsync(ChangeRun run, bool stages, Func<ChangeRun, Task> change, CancellationToken cancellationToken)
    {
        var (table, edit) = (run.Target.Table, run.Edit);
        if (!stages && !ExistIn(table))
        {
            await change(run);
            return;
        }

        var before = ExistIn(table) ? JsonSerializer.Deserialize<TableFile[]>(table.State.Setting(Setting)!)! : table.Files;
        run.Target.Reads.Add(null);
        await change(run with { Target = new(run.Target.TableName, table) { Files = before } });
        var kept = before.Where(file => !edit.Removed.Contains(file.Path)).Concat(edit.Adopted).ToList();
        edit.Configure(Setting, stages ? JsonSerializer.Serialize(kept.Concat(edit.Added)) : "");
        ProtectFromVacuum(table.State, edit, stages);
        edit.Removed.Clear();
        edit.Adopted.Clear();
        if (stages)
        {
            edit.Added.Clear();
            return;
        }

        edit.Removed.UnionWith(table.State.Files.Keys.Except(kept.Where(table.Has).Select(file => file.Path)));
        edit.Adopted.AddRange(kept.Where(file => !table.Has(file)));

        // A backup does not have the staged files.
        await table.LocateAsync([.. edit.Adopted, .. TableFile.VectorsOf(edit.Adopted)], cancellationToken);
    }

    /// <summary>Gives up the staged files, if there are any. A vacuum deletes them.</summary>
    public static void Discard(ChangeRun run)
    {
        if (!ExistIn(run.Target.Table))
            return;

        run.Edit.Configure(Setting, "");
        ProtectFromVacuum(run.Target.Table.State, run.Edit, stages: false);
    }

    public static async Task<bool> HasLostAsync(TableSnapshot table, CancellationToken cancellationToken)
    {
        var staged = ExistIn(table) ? JsonSerializer.Deserialize<TableFile[]>(table.State.Setting(Setting)!)! : [];
        foreach (var file in staged.Concat(TableFile.VectorsOf(staged)))
        {
            if (await table.Store.FindAsync(table.KeyOf(file), cancellationToken) is null)
                return true;
        }

        return false;
    }

    /// <summary>Another engine's vacuum deletes a file that no version has once it is older than the table's retention.</summary>
    private static void ProtectFromVacuum(LogState state, TableEdit edit, bool stages)
    {
        if (stages && Retention.OfFiles(state) < Retention.Standard)
        {
            edit.Configure(OwnRetention, state.Setting(Retention.FilesSetting)!);
            edit.Configure(Retention.FilesSetting, FormattableString.Invariant($"interval {Retention.Standard.Days} days"));
        }
        else if (!stages && state.Setting(OwnRetention) is { Length: > 0 } own)
        {
            edit.Configure(Retention.FilesSetting, own);
            edit.Configure(OwnRetention, "");
        }
    }
}
