using Cluster.Silo.Tables;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Mirrors.Selection;

/// <summary>Tells a stream's own copy from a table that only has its name. Only the former may be dropped or replaced.</summary>
internal static class CopyOrigin
{
    /// <summary>The database, and the name under which the copy was filled. Storage format 3 has none.</summary>
    public const string Setting = "cluster.mirror.origin";

    public static string Of(MirrorOutput output, string name) => $"{output.Database}/{name}";

    /// <summary>Whether nothing shows that the table was filled under another name, or from another database.</summary>
    public static bool Fits(TableSnapshot table, MirrorOutput output, string name) => table.State.Setting(Setting) is not { } origin
        || MirrorPlan.IsSame(origin, Of(output, name)) || MirrorPlan.IsSame(origin, $"/{name}");

    /// <summary>Whether an earlier stream of the same name left this copy, and no other writer has changed its rows since.</summary>
    public static async Task<bool> IsFormerCopyAsync(TableSnapshot table, MirrorPlan plan, string name, CancellationToken stop)
    {
        if (string.IsNullOrEmpty(table.State.Setting(CopyHeading.Setting)) || !Fits(table, plan.Output, name))
            return false;

        var stream = $"cluster-stream-{plan.Stream.Name}.";
        for (var version = table.Version; version >= 0; version--)
        {
            var actions = await table.Log.ReadCommitAsync(version, stop);
            if (actions.Any(action => action.Txn?.AppId.StartsWith(stream, StringComparison.OrdinalIgnoreCase) == true))
                return true;

            if (actions is [] || actions.Any(action => action is { Add.DataChange: true } or { Remove.DataChange: true }))
                break;
        }

        return false;
    }
}
