using System.ComponentModel.DataAnnotations;
using Microsoft.Extensions.Options;

namespace Cluster;

/// <summary>Validates options against their data annotations, and reports each annotation's own message.</summary>
/// <remarks>.NET's generated validators omit that message, which names the configuration key.</remarks>
internal sealed class AnnotationValidator<TOptions> : IValidateOptions<TOptions>
    where TOptions : class
{
    public ValidateOptionsResult Validate(string? name, TOptions options)
    {
        var faults = new List<ValidationResult>();
        return Validator.TryValidateObject(options, new ValidationContext(options), faults, validateAllProperties: true)
            ? ValidateOptionsResult.Success
            : ValidateOptionsResult.Fail(
                faults.Select(fault => fault.ErrorMessage ?? $"{string.Join(", ", fault.MemberNames)} is not valid."));
    }
}
