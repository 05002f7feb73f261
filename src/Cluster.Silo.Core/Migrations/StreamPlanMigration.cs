using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Migrations;

/// <summary>Converts the plans of streams that releases up to 0.5.0 stored.</summary>
internal static class StreamPlanMigration
{
    private const string LayoutMark = "layout ";

    public static StreamPlan Apply(StreamPlan plan) => plan with
    {
        Pipeline = PipelineMigration.Apply(plan.Pipeline),
        Pieces = Array.ConvertAll(plan.Pieces, Apply),

        // Such a stream now sees the changes of its tables by itself.
        Warning = plan.Warning?.EndsWith($" ALTER STREAM {plan.Name} REFRESH.", StringComparison.Ordinal) == true ? null : plan.Warning,
    };

    /// <summary>Adds what releases up to 0.3.0 left out of a plan's pieces. The code must be that of the plan.</summary>
    public static StreamPlan Describe(StreamPlan plan, StreamCode code) => plan with
    {
        Pieces =
        [
            .. plan.Pieces.Zip(
                StreamPieces.Of(code),
                (piece, own) => piece with { Name = own.Name, Shapes = own.Shapes, Frame = own.Frame, KeyCode = own.KeyCode }),
        ],
    };

    /// <summary>The layouts were stored in place of the form. The next build is matched by the piece's other hashes, as it was.</summary>
    private static StreamPiece Apply(StreamPiece piece) => piece.Form.StartsWith(LayoutMark, StringComparison.Ordinal)
        ? piece with { Form = "", Layouts = piece.Form[LayoutMark.Length..] }
        : piece;
}
