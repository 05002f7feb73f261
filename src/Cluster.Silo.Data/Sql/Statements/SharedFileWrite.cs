using System.Text.Json;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Statements;

/// <summary>Concatenates the pieces that parts have encoded into one file, without decoding any rows.</summary>
internal sealed class SharedFileWrite(QueryOutput output, StagingFolder staging) : SharedWrite(output, staging)
{
    /// <summary>Compressed text is left out, because some readers stop without an error after the first of several frames.</summary>
    protected override bool IsDivisible => !Output.IsRepeatable && (Output.Format == QueryOutput.Parquet || HasPlainLines);

    private bool HasPlainLines => !Output.Options.ContainsKey("ARRAY") && !Output.Options.ContainsKey("COMPRESSION");

    public override async Task<(WrittenRows? Rows, string? Obstacle)> CombineAsync(IReadOnlyList<string> paths, CancellationToken stop)
    {
        // The first piece has the header, even if it has no rows.
        var pieces = paths.Chunk(2).Select(pair => (ReadReport(pair[0]).Rows.Files[0].Rows, Path: pair[1]))
            .Where((piece, index) => index == 0 || piece.Rows > 0).ToList();
        var file = new WrittenFile(pieces[0].Path, pieces.Sum(piece => piece.Rows));
        using var target = File.Open(pieces[0].Path, FileMode.Open);
        var footer = Output.Format == QueryOutput.Parquet ? ParquetFooter.Cut(target, shift: 0) : null;
        target.Position = target.Length;
        foreach (var piece in pieces.Skip(1))
        {
            using var source = new FileStream(
                piece.Path, FileMode.Open, FileAccess.ReadWrite, FileShare.None, 0, FileOptions.DeleteOnClose);
            if (footer?.TryAdd(ParquetFooter.Cut(source, target.Position - ParquetFooter.Magic.Length)) == false)
                return (null, "their Parquet files have different metadata");

            await source.CopyToAsync(target, 1 << 20, stop).ConfigureAwait(false);
        }

        footer?.WriteTo(target);
        return (new WrittenRows([file], [], []), null);
    }

    protected override PartWrite WriteOf(int part, string[] types)
    {
        var piece = part > 0 && Output.Format == "csv"
            ? Output with { Options = new Dictionary<string, string>(Output.Options) { ["HEADER"] = "false" } }
            : Output;
        return new PartWrite(types, JsonSerializer.Serialize(piece), Table: null);
    }
}
