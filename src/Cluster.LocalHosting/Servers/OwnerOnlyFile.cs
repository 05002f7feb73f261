using Cluster.Shared;

namespace Cluster.LocalHosting.Servers;

/// <summary>Atomically writes files that contain secrets. Only their owner can read them.</summary>
internal static class OwnerOnlyFile
{
    public static async Task WriteAsync(string path, string text, CancellationToken cancellationToken)
    {
        var draft = path + ".new";
        Disk.Delete(draft);
        await using (var file = new StreamWriter(Disk.CreatePrivate(draft)))
            await file.WriteAsync(text.AsMemory(), cancellationToken);

        Disk.Replace(draft, path);
    }
}
