# The parts that are inserted into stack.yaml with --create-vpc: parameters, rules, conditions, values for Guard,
# resources, outputs. The subnets and security groups have the names of the parameters in vpc-existing.yaml, so
# that a Ref means the same with both files.
---
  VpcCidr: {Type: String, Default: 10.90.0.0/16, AllowedPattern: "[0-9.]+/1[678]", Description: From /16 to /18; it cannot change later}
  ZoneA: {Type: String, Default: "", Description: "Empty: the first three zones that offer InstanceType. They cannot change later"}
  ZoneB: {Type: String, Default: ""}
  ZoneC: {Type: String, Default: ""}
  VpcId: {Type: String, Default: "", Description: Stays empty; it keeps this template from a stack in another VPC}
---
  OwnVpc:
    Assertions:
      - Assert: !Equals [!Ref VpcId, ""]
        AssertDescription: This stack is in a VPC that exists; print the template without --create-vpc
  ThreeZones:
    RuleCondition: !Not [!And [!Equals [!Ref ZoneA, ""], !Equals [!Ref ZoneB, ""], !Equals [!Ref ZoneC, ""]]]
    Assertions:
      - Assert: !Not [!Or [!Equals [!Ref ZoneA, ""], !Equals [!Ref ZoneB, ""], !Equals [!Ref ZoneC, ""]]]
        AssertDescription: Give all of ZoneA, ZoneB and ZoneC, or none
      - Assert: !Not [!Or [!Equals [!Ref ZoneA, !Ref ZoneB], !Equals [!Ref ZoneB, !Ref ZoneC], !Equals [!Ref ZoneA, !Ref ZoneC]]]
        AssertDescription: Two of ZoneA, ZoneB and ZoneC are the same
---
  ChoosesZones: !Equals [!Ref ZoneA, ""]
---
     VpcCidr=${VpcCidr}
---
  Vpc:
    Type: AWS::EC2::VPC
    DependsOn: Guard
    Properties: {CidrBlock: !Ref VpcCidr, EnableDnsSupport: true, EnableDnsHostnames: true, Tags: [{Key: Name, Value: !Ref "AWS::StackName"}]}

  # The nodes reach Debian's packages and AWS from public addresses, without NAT gateways. No rule lets the internet in.
  Gateway:
    Type: AWS::EC2::InternetGateway
  GatewayAttachment:
    Type: AWS::EC2::VPCGatewayAttachment
    Properties: {VpcId: !Ref Vpc, InternetGatewayId: !Ref Gateway}
  Routes:
    Type: AWS::EC2::RouteTable
    Properties: {VpcId: !Ref Vpc}
  DefaultRoute:
    Type: AWS::EC2::Route
    DependsOn: GatewayAttachment
    Properties: {RouteTableId: !Ref Routes, DestinationCidrBlock: 0.0.0.0/0, GatewayId: !Ref Gateway}

  S3Endpoint:
    Type: AWS::EC2::VPCEndpoint
    Properties: {VpcId: !Ref Vpc, VpcEndpointType: Gateway, ServiceName: !Sub "com.amazonaws.${AWS::Region}.s3", RouteTableIds: [!Ref Routes]}

  Zones:
    Type: Custom::Zones
    Condition: ChoosesZones
    Properties: {ServiceToken: !GetAtt Function.Arn, ServiceTimeout: 300}

  SubnetA:
    Type: AWS::EC2::Subnet
    Properties:
      VpcId: !Ref Vpc
      AvailabilityZone: !If [ChoosesZones, !GetAtt Zones.A, !Ref ZoneA]
      CidrBlock: !Select [0, !Cidr [!Ref VpcCidr, 3, 12]]
      MapPublicIpOnLaunch: true
  SubnetARoutes:
    Type: AWS::EC2::SubnetRouteTableAssociation
    Properties: {SubnetId: !Ref SubnetA, RouteTableId: !Ref Routes}

  SubnetB:
    Type: AWS::EC2::Subnet
    Properties:
      VpcId: !Ref Vpc
      AvailabilityZone: !If [ChoosesZones, !GetAtt Zones.B, !Ref ZoneB]
      CidrBlock: !Select [1, !Cidr [!Ref VpcCidr, 3, 12]]
      MapPublicIpOnLaunch: true
  SubnetBRoutes:
    Type: AWS::EC2::SubnetRouteTableAssociation
    Properties: {SubnetId: !Ref SubnetB, RouteTableId: !Ref Routes}

  SubnetC:
    Type: AWS::EC2::Subnet
    Properties:
      VpcId: !Ref Vpc
      AvailabilityZone: !If [ChoosesZones, !GetAtt Zones.C, !Ref ZoneC]
      CidrBlock: !Select [2, !Cidr [!Ref VpcCidr, 3, 12]]
      MapPublicIpOnLaunch: true
  SubnetCRoutes:
    Type: AWS::EC2::SubnetRouteTableAssociation
    Properties: {SubnetId: !Ref SubnetC, RouteTableId: !Ref Routes}

  ClientSecurityGroupId:
    Type: AWS::EC2::SecurityGroup
    Properties: {GroupDescription: Its members reach port 9092 of the Millrace nodes, VpcId: !Ref Vpc}
  MonitoringSecurityGroupId:
    Type: AWS::EC2::SecurityGroup
    Properties: {GroupDescription: Its members reach port 9644 of the Millrace nodes, VpcId: !Ref Vpc}

---
  VpcId: {Value: !Ref Vpc}
  RouteTableId: {Value: !Ref Routes}
  SubnetIds: {Value: !Sub "${SubnetA},${SubnetB},${SubnetC}"}
  ClientSecurityGroupId: {Value: !Ref ClientSecurityGroupId}
  MonitoringSecurityGroupId: {Value: !Ref MonitoringSecurityGroupId}
