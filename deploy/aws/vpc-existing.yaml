# The parts that are inserted into stack.yaml for an existing VPC: parameters, rules, conditions, values for Guard,
# resources, outputs.
---
  VpcId: {Type: "AWS::EC2::VPC::Id", Description: With DNS support and DNS host names}
  SubnetA: {Type: "AWS::EC2::Subnet::Id", Description: "A private subnet in ZoneA, with a way out (NAT) to Debian's packages and AWS"}
  ZoneA: {Type: "AWS::EC2::AvailabilityZone::Name"}
  SubnetB: {Type: "AWS::EC2::Subnet::Id", Description: "A private subnet in ZoneB, with a way out (NAT) to Debian's packages and AWS"}
  ZoneB: {Type: "AWS::EC2::AvailabilityZone::Name"}
  SubnetC: {Type: "AWS::EC2::Subnet::Id", Description: "A private subnet in ZoneC, with a way out (NAT) to Debian's packages and AWS"}
  ZoneC: {Type: "AWS::EC2::AvailabilityZone::Name"}
  ClientSecurityGroupId: {Type: "AWS::EC2::SecurityGroup::Id", Description: Its members reach port 9092}
  MonitoringSecurityGroupId: {Type: "AWS::EC2::SecurityGroup::Id", Description: Its members reach port 9644}
  S3EndpointRouteTableIds:
    Type: String
    Default: ""
    AllowedPattern: (rtb-[0-9a-f]+(,rtb-[0-9a-f]+)*)?
    Description: The subnets' route tables that have no gateway endpoint for S3 yet, separated by commas
---
  ThreeZones:
    Assertions:
      - Assert: {"Fn::Contains": [[!Ref ZoneA], {"Fn::ValueOf": [SubnetA, AvailabilityZone]}]}
        AssertDescription: SubnetA is not in ZoneA
      - Assert: {"Fn::Contains": [[!Ref ZoneB], {"Fn::ValueOf": [SubnetB, AvailabilityZone]}]}
        AssertDescription: SubnetB is not in ZoneB
      - Assert: {"Fn::Contains": [[!Ref ZoneC], {"Fn::ValueOf": [SubnetC, AvailabilityZone]}]}
        AssertDescription: SubnetC is not in ZoneC
      - Assert: !Not [!Equals [!Ref ZoneA, !Ref ZoneB]]
        AssertDescription: ZoneA and ZoneB are the same
      - Assert: !Not [!Equals [!Ref ZoneB, !Ref ZoneC]]
        AssertDescription: ZoneB and ZoneC are the same
      - Assert: !Not [!Equals [!Ref ZoneA, !Ref ZoneC]]
        AssertDescription: ZoneA and ZoneC are the same
---
  MakesS3Endpoint: !Not [!Equals [!Ref S3EndpointRouteTableIds, ""]]
---
     VpcId=${VpcId}
     S3EndpointRouteTableIds=${S3EndpointRouteTableIds}
---
  S3Endpoint:
    Type: AWS::EC2::VPCEndpoint
    DependsOn: Guard
    Condition: MakesS3Endpoint
    Properties: {VpcId: !Ref VpcId, VpcEndpointType: Gateway, ServiceName: !Sub "com.amazonaws.${AWS::Region}.s3", RouteTableIds: !Split [",", !Ref S3EndpointRouteTableIds]}

---
