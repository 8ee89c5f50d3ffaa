using System.ComponentModel.DataAnnotations;
using System.Runtime.CompilerServices;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests.RoomHubs;

/// <summary>The rules of an input that must be awaited. They ask a scoped service, which can be disposed of only asynchronously.</summary>
public sealed class AsyncValidationSpecs(AsyncValidationSpecs.Site site) : IClassFixture<AsyncValidationSpecs.Site>
{
    public sealed class Site() : RoomHubSite(
        builder => builder.Services.AddRoom<Office.NoteRoom>().AddScoped<Register>(),
        app => app.MapRoomHub("/rooms", offer => Office.Notes(offer).Call((Invite invite, PageCaller _) => new Office.Write(invite.Host))));

    public sealed record Invite([MaxLength(9), Known] string Host, Guest[] Guests);

    public sealed record Guest(string Name) : IAsyncValidatableObject
    {
        public IEnumerable<ValidationResult> Validate(ValidationContext validationContext) => [];

        public async IAsyncEnumerable<ValidationResult> ValidateAsync(
            ValidationContext validationContext, [EnumeratorCancellation] CancellationToken cancellationToken = default)
        {
            if (await validationContext.GetRequiredService<Register>().CheckAsync(Name) is { } broken)
                yield return broken;
        }
    }

    [AttributeUsage(AttributeTargets.Parameter)]
    private sealed class KnownAttribute : AsyncValidationAttribute
    {
        protected override ValidationResult? IsValid(object? value, ValidationContext validationContext) => ValidationResult.Success;

        protected override async Task<ValidationResult?> IsValidAsync(
            object? value, ValidationContext validationContext, CancellationToken cancellationToken) =>
            await validationContext.GetRequiredService<Register>().CheckAsync((string)value!);
    }

    private sealed class Register : IAsyncDisposable
    {
        private bool _isDisposed;

        public async Task<ValidationResult?> CheckAsync(string name)
        {
            await Task.Yield();
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            return name == "ann" ? ValidationResult.Success : new ValidationResult($"{name} is unknown.");
        }

        public ValueTask DisposeAsync()
        {
            _isDisposed = true;
            return default;
        }
    }

    [Theory]
    [InlineData("""{"host":"eve","guests":[]}""", "$.host. eve is unknown.")]
    [InlineData("""{"host":"maximiliane","guests":[]}""", "maximum length")]
    [InlineData("""{"host":"ann","guests":[{"name":"ann"},{"name":"eve"}]}""", "$.guests[*]. eve is unknown.")]
    public async Task An_input_that_breaks_a_rule_is_refused_and_a_valid_one_passes(string input, string problem)
    {
        await using var page = await site.ConnectAsync("bo");

        var refusal = await Assert.ThrowsAsync<CommandException>(() => RoomHubSite.CallAsync(page, "note", "a", "Write", input));

        Assert.Equal("invalid-argument", refusal.Code);
        Assert.Contains(problem, refusal.Message, StringComparison.Ordinal);
        Assert.Equal("bo", (await RoomHubSite.CallAsync(page, "note", "a", "Write", """{"host":"ann","guests":[{"name":"ann"}]}""")).GetString());
    }
}
