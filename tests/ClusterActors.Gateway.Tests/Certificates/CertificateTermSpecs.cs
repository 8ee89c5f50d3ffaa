using ClusterActors.Core.Certificates;

namespace ClusterActors.Gateway.Tests.Certificates;

public class CertificateTermSpecs
{
    private static readonly DateTimeOffset End = new(2027, 6, 1, 0, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(90, 31, null)]
    [InlineData(90, 30, 30)]
    [InlineData(90, 7.1, 30)]
    [InlineData(90, 7, 7)]
    [InlineData(90, 1, 1)]
    [InlineData(90, 0, 0)]
    [InlineData(90, -5, 0)]
    [InlineData(47, 20, null)] // is renewed later
    [InlineData(47, 6, 7)]
    [InlineData(6, 2, null)]
    [InlineData(6, 0.5, 1)]
    [InlineData(1, 0.1, null)] // made anew every day
    public void A_warning_is_due_30_days_7_days_and_one_day_before_expiry(double term, double left, int? due) =>
        Assert.Equal(due, (int?)CertificateTerm.Warning(End.AddDays(-term), End, End.AddDays(-left))?.TotalDays);
}
