using System.Globalization;
using Cluster.Shared;

namespace Cluster.Silo.Stores.Results;

/// <summary>A result in a local folder: written under a temporary name, made durable, and then renamed.</summary>
internal sealed class LocalResultFile : ResultFile
{
    private const string TemporarySuffix = ".tmp";
    private readonly string _final;
    private readonly string _temporary;
    private readonly FileStream _stream;
    private bool _committed;

    public LocalResultFile(string path, string jobId, long attempt)
        : base(path)
    {
        _final = path;
        _temporary = Path.Combine(
            Path.GetDirectoryName(path)!, TemporaryPrefix(path, jobId) + attempt.ToString(CultureInfo.InvariantCulture) + TemporarySuffix);
        _stream = Disk.CreateDraft(_temporary, path);
    }

    protected override Stream Content => _stream;

    public override async ValueTask DisposeAsync()
    {
        await _stream.DisposeAsync();
        if (!_committed)
            Disk.Delete(_temporary);
    }

    /// <summary>Deletes the temporary files left by a job's crashed attempts.</summary>
    public static void DeleteTemporaries(string path, string jobId)
    {
        var folder = Path.GetDirectoryName(path)!;
        if (!Directory.Exists(folder))
            return;

        var prefix = TemporaryPrefix(path, jobId);
        foreach (var file in Directory.EnumerateFiles(folder, "*", new EnumerationOptions { AttributesToSkip = 0 }))
        {
            var name = Path.GetFileName(file);
            if (name.StartsWith(prefix, StringComparison.Ordinal) && name.EndsWith(TemporarySuffix, StringComparison.Ordinal))
                Disk.Delete(file);
        }
    }

    protected override void Prepare()
    {
        Disk.Flush(_stream);
        _stream.Dispose();
    }

    protected override void Publish()
    {
        Disk.ReplaceContent(_temporary, _final);
        _committed = true;
        Disk.FlushFolder(Path.GetDirectoryName(_final)!);
    }

    /// <summary>The prefix starts with a dot, so that jobs do not read the file as an input.</summary>
    private static string TemporaryPrefix(string path, string jobId) => $".{Path.GetFileName(path)}.{jobId}.";
}
